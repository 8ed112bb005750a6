package sim

import (
	"time"

	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/wire"
	"hearsay/lab/internal/sim/internal/judge"
)

// Listener is a program that reads the transient messages of one filter.
type Listener struct {
	Delays []time.Duration // how long each message took that the program has received

	sub   *Subscription
	judge *judge.Listener
}

// Listen starts a Listener at a running peer.
func (h *Host) Listen(filter wire.Filter) *Listener {
	reader := readers.Open(h.mesh.Log(), h.local(), h.mesh.Self(), readers.Options{Own: true, Filters: []wire.Filter{filter}})
	l := &Listener{sub: &Subscription{host: h, log: h.mesh.Log(), reader: reader}, judge: h.judge.NewListener(filter)}
	l.sub.notify = l.read
	h.subs.Add(reader, l.sub)
	h.perform()
	return l
}

func (l *Listener) read() {
	for _, m := range l.sub.Take() {
		if m.Transient {
			l.Delays = append(l.Delays, l.judge.NoteRead(&m))
		}
	}
}

// Missed returns of how many missed transient messages the program was told.
func (l *Listener) Missed() uint64 { return l.sub.reader.Losses().Transient }

// Skipped returns a violation if the program lacks messages and was not told.
func (l *Listener) Skipped() *Violation { return l.sub.host.w.violation(l.judge.Skipped(l.Missed())) }

// hostReaders tells a peer what its readers of transient messages want. It implements plumtree.Readers.
type hostReaders struct{ *Host }

// readsAll reports whether a judge or a watcher reads all transient messages.
func (h hostReaders) readsAll() bool {
	return h.w.readsTransient || h.w.mirror != nil || len(h.w.watch) > 0
}

func (h hostReaders) Changes() uint64 {
	changes := h.subs.Changes()
	if h.workplace != nil {
		changes += h.workplace.Changes()
	}
	if h.readsAll() {
		changes++
	}
	return changes
}

func (h hostReaders) Filters(yield func(string) bool) {
	if h.readsAll() && !yield("") {
		return
	}
	for f := range h.subs.Filters {
		if !yield(f) {
			return
		}
	}
	if h.workplace != nil {
		h.workplace.Filters(yield)
	}
}
