// Package textinput reads messages and lines from standard input, which may have Windows line ends.
package textinput
