package node

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"hearsay/internal/core/kv/values"
	"hearsay/peer/internal/diag/unanswered"
)

const (
	// maxFailures is how many failures one request remembers. Further ones are still passed to OnFailure.
	maxFailures = 1024
	// maxNamedFailures is how many failures the text of an error names. It counts the others.
	maxNamedFailures = 10
	// maxReason is how many characters of a failure's reason are kept.
	maxReason = 200
)

// A Failure is a responder's report that it could not answer a request. The request may still have had an effect.
type Failure struct {
	// Name is the name of the responder's peer, which may be at a site across a bridge.
	Name string `json:"name"`
	// Reason is the responder's text, such as "exit status 1". It is cut after 200 characters.
	Reason string `json:"reason"`
	// Group is the responder's consumer group, if it has one.
	Group string `json:"consumer_group,omitempty"`
	// Retries says that the responder will try again, so its answer may follow.
	Retries bool `json:"retry,omitempty"`
}

func (f *Failure) Error() string {
	text := fmt.Sprintf("the responder at %s failed: %q", f.Name, f.Reason)
	if f.Retries {
		text += ", and tries again"
	}
	return text
}

// A FailureError says that responders have failed.
type FailureError struct {
	// Failures has up to 1,024 failures, in order of arrival. It leaves out one that was followed by a retry's answer or failure.
	Failures []Failure
}

func (e *FailureError) Error() string {
	var text strings.Builder
	for i, f := range e.Failures {
		if i == maxNamedFailures {
			fmt.Fprintf(&text, "%d more responders failed; ", len(e.Failures)-i)
			break
		}
		f.Retries = false // the wait is over
		text.WriteString(f.Error() + "; ")
	}
	return text.String() + "see the responder's log"
}

// failures collects the failures of one request. The zero value is empty.
type failures struct{ list []Failure }

// responderOf returns the name of the peer at which a reply or a notice was first published.
func responderOf(m *Message) string { return cmp.Or(m.From().Name, m.Name) }

// add records the failure that a notice reports, and returns it.
func (fs *failures) add(notice *Message) Failure {
	f := Failure{
		Name:    responderOf(notice),
		Reason:  fmt.Sprintf("%.*s", maxReason, notice.Text),
		Group:   fmt.Sprintf("%.*s", maxReason, values.Header(notice.Headers, unanswered.GroupHeader)),
		Retries: values.Header(notice.Headers, unanswered.RetryHeader) == "true",
	}
	fs.forgetRetried(f.Name)
	if len(fs.list) < maxFailures && !slices.Contains(fs.list, f) {
		fs.list = append(fs.list, f)
	}
	return f
}

// noteAnswer forgets a failure of the answer's peer if that responder was going to try again.
func (fs *failures) noteAnswer(answer *Message) {
	if len(fs.list) > 0 {
		fs.forgetRetried(responderOf(answer))
	}
}

func (fs *failures) forgetRetried(name string) {
	for i, f := range fs.list {
		if f.Name == name && f.Retries {
			fs.list = append(fs.list[:i:i], fs.list[i+1:]...) // a copy, because an earlier error may hold the list
			return
		}
	}
}

// err returns a *FailureError, or nil if there is no failure.
func (fs *failures) err() error {
	if len(fs.list) == 0 {
		return nil
	}
	return &FailureError{Failures: fs.list}
}
