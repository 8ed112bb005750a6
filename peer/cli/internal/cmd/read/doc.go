// Package read implements the commands that read messages and kept values from a running peer:
// listen and get. Package consumer does most of the work of listen.
package read
