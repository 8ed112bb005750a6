package api

import (
	"errors"
	"fmt"
	"net/http"

	"hearsay/peer/internal/format/sendoption"
	"hearsay/peer/node"
)

// unacknowledged is the error response to a publish request whose outcome is unknown. The peer has
// accepted the messages, but could not confirm that they are on disk or have enough copies.
type unacknowledged struct {
	*Imported        // Imported has the part of an import that was acknowledged before the failure.
	Error     string `json:"error"`
	Messages  int    `json:"unacknowledged"`
	Copies    *int   `json:"copies,omitempty"` // Copies is the number of copies made, if there are too few.
}

func (u unacknowledged) fail(w http.ResponseWriter, err error, advice string) {
	short, isShort := errors.AsType[*node.CopiesError](err)
	if !isShort {
		u.Error = "the outcome is unknown; " + advice + ": " + err.Error()
		answer(w, http.StatusInternalServerError, u)
		return
	}
	u.Error = err.Error() + sendoption.BeforeAdvice + advice
	u.Copies = &short.Have
	answer(w, http.StatusGatewayTimeout, u)
}

func retryAdvice(post *node.Post) string {
	if post.Key != "" {
		return "retry with the same id (--id, or Idempotency-Key)"
	}
	return "it was sent without --id or Idempotency-Key, so a retry may repeat it"
}

func someLines(count int) string {
	if count == 1 {
		return "one message is sent and not acknowledged, and no later one is sent"
	}
	return fmt.Sprintf("%d messages are sent and not acknowledged, and no later one is sent", count)
}
