// Package unanswered tells a requester why its request has no reply.
//
// A responder that fails publishes a notice: a transient message with the reason as its payload. The notice's topic is the
// request's reply topic followed by /failed, so a requester that does not know notices never mistakes one for a reply. Only the
// last notice of a consumer group ends the wait, because otherwise a retry or another responder may still succeed.
package unanswered

import (
	"context"
	"errors"
	"strings"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/format/correlation"
)

const (
	// ReplyPrefix is the prefix of the reply topics that peers generate.
	ReplyPrefix = "$hearsay/reply/"

	noticeSuffix = "/failed"

	// GroupHeader names the consumer group of the responder that sends a notice.
	GroupHeader = "consumer-group"
	// RetryHeader is "true" on the notice of a responder that will try again.
	RetryHeader = "retry"
	// WantHeader is "true" on a request whose sender has chosen its own reply topic, and wants notices there.
	WantHeader = "hearsay-failures"
	// FailedHeader is "true" on such a notice, which tells it from a reply.
	FailedHeader = "hearsay-failed"
)

// NoticeTopic returns the topic for a request's failure notices. It returns "" if the requester has chosen its own reply topic,
// as MQTT clients do. Such a requester may treat every message under that topic as a reply.
func NoticeTopic(replyTo string) string {
	if !strings.HasPrefix(replyTo, ReplyPrefix) {
		return ""
	}
	return replyTo + noticeSuffix
}

// ReplyTopicOf is the inverse of NoticeTopic. It returns "" if topic is not that of a notice.
func ReplyTopicOf(topic string) string {
	replyTo, isNotice := strings.CutSuffix(topic, noticeSuffix)
	if !isNotice || !strings.HasPrefix(replyTo, ReplyPrefix) {
		return ""
	}
	return replyTo
}

// Notice returns the topic and the headers of a notice about a request with the given reply topic and headers. The topic is ""
// if the requester would take a notice for a reply. group is the responder's consumer group, or "".
func Notice(replyTo string, request []wire.Header, group string, retries bool) (topic string, headers []wire.Header) {
	topic = NoticeTopic(replyTo)
	if topic == "" && values.Header(request, WantHeader) == "true" {
		// The reply topic is the only one that the requester's ACL is known to allow.
		topic = replyTo
		headers = append(headers, wire.Header{Key: FailedHeader, Value: "true"})
	}
	if group != "" {
		headers = append(headers, wire.Header{Key: GroupHeader, Value: group})
	}
	if retries {
		headers = append(headers, wire.Header{Key: RetryHeader, Value: "true"})
	}
	return topic, correlation.Answer(request, headers)
}

// Error reports that a deadline has passed, and what the peer knows about the reason.
type Error struct {
	Deadline error  // the context's cause
	Why      string // the reason and the remedy
	Cause    error  // the reason as an error; may be nil
}

func (e *Error) Error() string { return e.Deadline.Error() + ": " + e.Why }
func (e *Error) Unwrap() error { return e.Deadline }

// As lets errors.As find the cause too.
func (e *Error) As(target any) bool { return errors.As(e.Cause, target) }

// Timeout returns true. It exists for os.IsTimeout, which does not unwrap errors.
func (e *Error) Timeout() bool { return true }

// GroupError reports that the wait for a reply has ended early, because a consumer group has failed. It also matches
// context.DeadlineExceeded, by which callers recognize every request that got no reply.
type GroupError struct{ Cause error }

func (e *GroupError) Error() string   { return e.Cause.Error() }
func (e *GroupError) Unwrap() []error { return []error{e.Cause, context.DeadlineExceeded} }

// Timeout returns true, like [Error.Timeout].
func (e *GroupError) Timeout() bool { return true }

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
