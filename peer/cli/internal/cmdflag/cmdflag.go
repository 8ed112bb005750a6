// Package cmdflag has the types and checks for flag values that several commands accept, and the
// errors that name a flag.
package cmdflag

import (
	"fmt"
	"strings"
	"time"

	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/node"
)

// Error names the flag and its variable.
func Error(flag string, err error) error {
	return exit.UsageError{Err: fmt.Errorf("--%s (%s): %w", flag, EnvOf(flag), err)}
}

// EnvOf returns the name of a flag's environment variable.
func EnvOf(flag string) string {
	return "PEER_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// IsBelowOne reports whether a flag is given, and is zero or negative.
func IsBelowOne[T int | time.Duration | ByteSize](flag *T) bool { return flag != nil && *flag < 1 }

// OrZero is the value of a flag, or zero if it is not given.
func OrZero[T int | time.Duration | ByteSize](flag *T) T {
	if flag == nil {
		return 0
	}
	return *flag
}

// CheckTimeout rejects a --timeout that every peer would reject.
func CheckTimeout(timeout time.Duration) error {
	if timeout < time.Millisecond || timeout > node.MaxAskFor {
		return fmt.Errorf("--timeout is %v; it must be from 1ms to %v", timeout, node.MaxAskFor)
	}
	return nil
}
