// Package footprint keeps the resident memory of a long-running program near what it uses.
//
// Most of a quiet peer's resident memory is pages of its own program file. The start runs the initializers of all packages and
// the parser of flags, and with each page that they touch Linux maps up to 15 neighbors. So nearly the whole file is resident,
// though little of it runs again.
package footprint
