// Package release has the number of this release, for a node in a program that is not the command peer.
package release

// Number is the same as in peer/cli/version.go, which a test there checks.
const Number = "0.7.0"
