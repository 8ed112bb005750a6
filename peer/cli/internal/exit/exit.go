// Package exit defines the program's exit codes, and the errors with which a command selects one.
package exit

import (
	"errors"
	"os"
)

// The exit codes.
const (
	OK       = 0
	Failed   = 1 // what was asked for could not be done
	BadUsage = 2 // a flag, a taken port, a missing interface
)

// UsageError is an error that its user mends by another command line; it exits with BadUsage.
type UsageError struct{ Err error }

func (e UsageError) Error() string { return e.Err.Error() }
func (e UsageError) Unwrap() error { return e.Err }

// ErrReported makes a command exit with Failed and print no error.
var ErrReported = errors.New("see the report")

// SignalError says that a signal has stopped a command before it had done what was asked for. The
// program prints the error, and then ends by that signal.
type SignalError struct {
	Signal os.Signal
	Err    error
}

func (e SignalError) Error() string { return e.Err.Error() }
func (e SignalError) Unwrap() error { return e.Err }
