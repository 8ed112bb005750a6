package fleet

import (
	"errors"
	"strings"
)

// AdviceError is the part of an error that says what to do. The lab's commands and Go tests need
// different words for that. Wrap it with %w.
type AdviceError struct {
	Command string // The words for a user of the lab's commands.
	Test    string // The words for the author of a Go test.
}

func (e *AdviceError) Error() string { return e.Command }

// ForTest returns the text of an error, with the advice that fits a Go test.
func ForTest(err error) string {
	if advice, ok := errors.AsType[*AdviceError](err); ok {
		return strings.Replace(err.Error(), advice.Command, advice.Test, 1)
	}
	return err.Error()
}
