package watch

import (
	"slices"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/internal/tracelabel"
)

// Jaeger searches one service at a time, and each peer is a service. So no search by a tag finds
// what people have sent through all peers, and the page asks Jaeger for these traces by their IDs.

// maxPersonTraces is the number of results that Jaeger's own search proposes. The oldest goes first.
const maxPersonTraces = 20

// takePublishSpan remembers the trace of a message that a person has sent.
func (fd *feed) takePublishSpan(a attrs, s *tracepb.Span) {
	if a.text(tracelabel.SenderKey) != string(tracelabel.Person) {
		return
	}
	trace := refOf(s).Trace.String()
	if !slices.Contains(fd.personTraces, trace) {
		// Earlier States share the old list, so it is not changed in place.
		kept := fd.personTraces[:min(len(fd.personTraces), maxPersonTraces-1)]
		fd.personTraces = slices.Concat([]string{trace}, kept)
	}
}

// addPersonTraces adds the traces of people's messages to a batch, if they have changed.
func (fd *feed) addPersonTraces(b *Batch) {
	if !slices.Equal(fd.personTraces, fd.sent.personTraces) {
		b.PersonTraces = fd.personTraces
		fd.sent.personTraces = fd.personTraces
	}
}
