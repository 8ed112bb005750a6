// Package unanswered is how an asker learns why its request has no answer.
//
// A responder that fails publishes a notice: a transient message with the reason as its text, on the request's reply topic
// followed by /failed. So an asker that knows no notices never takes one for an answer. A notice does not end the wait, since a
// retry or another responder may yet succeed.
package unanswered

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

const (
	// ReplyPrefix begins the reply topics that peers make up.
	ReplyPrefix = "$hearsay/reply/"

	// maxNamed is how many responders an error names, and maxReason how many characters it has of each reason.
	maxNamed  = 3
	maxReason = 200
)

// NoticeTopic returns the topic for the notices of a request. It is empty if the asker has chosen its own reply topic, as MQTT
// clients do: those may take all beneath it for answers.
func NoticeTopic(replyTo string) string {
	if !strings.HasPrefix(replyTo, ReplyPrefix) {
		return ""
	}
	return replyTo + "/failed"
}

// Failures collects the notices of one request. The zero value has none.
type Failures struct {
	named []failure
	more  bool
}

type failure struct{ peer, quotedReason string }

// Add takes a notice. Of several from one peer, the last counts.
func (f *Failures) Add(peer string, reason []byte) {
	latest := failure{peer, fmt.Sprintf("%.*q", maxReason, reason)}
	switch i := slices.IndexFunc(f.named, func(old failure) bool { return old.peer == peer }); {
	case i >= 0:
		f.named[i] = latest
	case len(f.named) < maxNamed:
		f.named = append(f.named, latest)
	default:
		f.more = true
	}
}

// Why returns the failures and their remedy, or "" if there are none.
func (f *Failures) Why() string {
	if len(f.named) == 0 {
		return ""
	}
	var clauses []string
	for _, one := range f.named {
		clauses = append(clauses, fmt.Sprintf("the responder at %s failed: %s", one.peer, one.quotedReason))
	}
	if f.more {
		clauses = append(clauses, "more responders failed")
	}
	return strings.Join(clauses, "; ") + "; see the responder's log"
}

// Error is a deadline that has passed, with what the peer knows of the reason.
type Error struct {
	Deadline error  // the context's cause
	Why      string // with the remedy
}

func (e *Error) Error() string { return e.Deadline.Error() + ": " + e.Why }
func (e *Error) Unwrap() error { return e.Deadline }

// Timeout is for os.IsTimeout, which does not unwrap.
func (e *Error) Timeout() bool { return true }

// Explain returns the cause of a context that has ended. If that was by its deadline, it adds what why returns, if anything.
func Explain(ctx context.Context, why func() string) error {
	if ctx.Err() == context.DeadlineExceeded {
		if text := why(); text != "" {
			return &Error{Deadline: context.Cause(ctx), Why: text}
		}
	}
	return context.Cause(ctx)
}
