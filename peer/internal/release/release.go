// Package release provides the version number of this release, for nodes that are embedded in programs other than the peer
// command.
package release

// Number must equal the version in peer/cli/version.go. A test in that package checks this.
const Number = "0.12.0"
