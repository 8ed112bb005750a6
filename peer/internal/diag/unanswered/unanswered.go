// Package unanswered tells a requester why its request has no reply.
//
// A responder that fails publishes a notice: a transient message with the reason as its payload. The notice's topic is the
// request's reply topic followed by /failed, so a requester that does not know notices never mistakes one for a reply. A notice
// does not end the wait, because a retry or another responder may still succeed.
package unanswered

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

const (
	// ReplyPrefix is the prefix of the reply topics that peers generate.
	ReplyPrefix = "$hearsay/reply/"

	// maxNamed is how many responders an error names. maxReason is how many characters of each reason it includes.
	maxNamed  = 3
	maxReason = 200
)

// NoticeTopic returns the topic for a request's failure notices. It returns "" if the requester has chosen its own reply topic,
// as MQTT clients do. Such a requester may treat every message under that topic as a reply.
func NoticeTopic(replyTo string) string {
	if !strings.HasPrefix(replyTo, ReplyPrefix) {
		return ""
	}
	return replyTo + "/failed"
}

// Failures collects the failure notices for one request. The zero value is empty.
type Failures struct {
	named []failure
	more  bool
}

type failure struct{ peer, quotedReason string }

// Add records a notice. If a peer sends several notices, only the last one is kept.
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

// Error reports that a deadline has passed, and what the peer knows about the reason.
type Error struct {
	Deadline error  // the context's cause
	Why      string // the reason and the remedy
}

func (e *Error) Error() string { return e.Deadline.Error() + ": " + e.Why }
func (e *Error) Unwrap() error { return e.Deadline }

// Timeout returns true. It exists for os.IsTimeout, which does not unwrap errors.
func (e *Error) Timeout() bool { return true }

// Explain returns the cause of a context that has ended. If the context's deadline has passed and why returns a text, the error
// includes that text.
func Explain(ctx context.Context, why func() string) error {
	if ctx.Err() == context.DeadlineExceeded {
		if text := why(); text != "" {
			return &Error{Deadline: context.Cause(ctx), Why: text}
		}
	}
	return context.Cause(ctx)
}
