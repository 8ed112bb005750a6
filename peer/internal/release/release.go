// Package release provides the version number of this release, for the programs and for nodes that are embedded in other
// programs.
package release

// Number is the version number of this source tree. The Makefile parses this line, so keep its
// form. It is a variable because the Makefile sets it with a linker flag.
var Number = "0.13.0"
