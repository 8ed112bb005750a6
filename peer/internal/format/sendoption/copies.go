// Package sendoption parses and formats two options of a message, in the notation of the commands and the HTTP API: the number
// of copies that its sender waits for, and its time to live.
package sendoption

import (
	"fmt"
	"strconv"

	"hearsay/internal/core/send/outbox"
)

// ParseCopies converts a number of copies, as the user writes it, to the value for node.Post.Copies. In
// that field 0 selects the default, so the user's "0" (do not wait for the disk) becomes
// outbox.Unsynced.
func ParseCopies(text string) (int, error) {
	switch count, err := strconv.Atoi(text); {
	case err != nil || count < 0 || count > outbox.MaxCopies:
		return 0, fmt.Errorf("%.20q is not 0 (the peer has the message), 1 (its disk has it), 2 or 3 (that many peers have it)", text)
	case count == 0:
		return outbox.Unsynced, nil
	default:
		return count, nil
	}
}

// FormatCopies is the reverse of ParseCopies.
func FormatCopies(count int) string {
	if count == outbox.Unsynced {
		return "0"
	}
	return strconv.Itoa(count)
}

// BeforeAdvice is in the API's error for too few copies. The cause and its remedy come before it,
// and the advice on a retry follows it.
const BeforeAdvice = "; what was published stays published: "
