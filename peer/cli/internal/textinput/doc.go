// Package textinput reads messages and lines from text that may have a byte order mark, UTF-16 or
// Windows line ends.
package textinput
