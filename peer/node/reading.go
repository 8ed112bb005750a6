package node

import (
	"context"
	"errors"
	"io"
	"time"

	"hearsay/internal/readers"
	"hearsay/peer/internal/gateway"
	"hearsay/peer/internal/sending"
	"hearsay/peer/node/internal/diagnosis"
	"hearsay/peer/node/internal/folder"
	"hearsay/peer/node/internal/shell"
)

// reading is the part of a node that serves its local readers: subscriptions, feeds and snapshots of the values. Package readers has the
// rules. The loop owns its state, and a Subscription shares its own with the loop under its lock.
type reading struct {
	shell    *shell.Shell
	sender   *sending.Sender // publishes what was accepted, before a read that must find it
	folder   *folder.Folder  // has the pages that a reader needs after the loop's end
	monitor  *diagnosis.Monitor
	retain   time.Duration // Config.Retain
	sendOnly bool          // Config.SendOnly

	subscriptions readers.Set[*Subscription] // those that are open
	overlay       gateway.Overlay            // amends what subscriptions read; nil without an MQTT server
	loaded        chan struct{}              // closed when the values are no longer loading; nil while no caller waits for that

	missedEvents    uint64 // events that readers have missed
	missedTransient uint64 // transient messages that readers have missed
	gaps            uint64 // gaps that readers were told of
}

// begin begins a subscription. Then it calls also in the same turn, unless that is nil.
func (r *reading) begin(options readers.Options, also func(s *Subscription, now time.Time)) *Subscription {
	s := &Subscription{reading: r, wake: make(chan struct{}, 1), losses: make(chan struct{}, 1)}
	open := func(now time.Time) {
		s.reader = readers.Open(r.shell.Mesh.Log(), now, r.shell.Mesh.Self(), options)
		if also != nil {
			also(s, now)
		}
	}
	err := r.shell.Call(context.Background(), func(now time.Time) {
		if options.ToEnd { // so that the caller finds what it has just published
			r.sender.Publish()
			now = r.shell.Now()
		}
		open(now)
		s.noRoom = r.shell.NoRoom()
		r.subscriptions.Add(s.reader, s)
		r.amend(s, &options)
		r.fill(s)
	})
	if err != nil { // there is no loop any more
		r.shell.AfterEnd(func() { open(time.Now()) })
		s.err = err
	}
	return s
}

// fillAll runs at the end of each turn.
func (r *reading) fillAll() { r.subscriptions.Turn(r.shell.Mesh.Log(), r.shell.Now, r.fill) }

// fill gives a subscription what comes next in the log, wakes its reader, and reports its losses.
func (r *reading) fill(s *Subscription) {
	s.mu.Lock()
	if errors.Is(s.err, io.EOF) {
		s.mu.Unlock()
		return
	}
	first, lost := s.reader.Fill(r.shell.Mesh.Log())
	missed := s.reader.Losses().Missed
	s.mu.Unlock()
	if s.reader.Ended(r.shell.Mesh.Log()) {
		s.noteIncomplete(s.reader.Incomplete())
		s.end(io.EOF)
	}
	if first {
		s.signal()
	}
	r.missedTransient += lost.Transient
	r.missedEvents += lost.Missed
	r.gaps += lost.Gaps
	if lost.Gaps > 0 || lost.Missed > 0 {
		select {
		case s.losses <- struct{}{}:
		default:
		}
	}
	if lost.Gaps > 0 {
		r.shell.Warn(gapWarnings[s.reader.Cause()])
	}
	if lost.Missed > 0 && missed >= s.warnAt {
		s.warnAt = 2 * missed
		r.shell.Log.Warn(r.whyMissed(s), "missed", missed)
	}
}

// whyMissed is what the log says of messages that a reader has missed.
func (r *reading) whyMissed(s *Subscription) string {
	if count := r.shell.NoRoom(); count > s.noRoom {
		s.noRoom = count
		return "a reader has missed old messages that came late, since the log had no room for them beside newer ones: raise --retain-bytes"
	}
	return "a reader came too late for messages that are no longer kept; it goes on with what is left"
}

// amend puts a subscription under the overlay, if there is one.
func (r *reading) amend(s *Subscription, options *readers.Options) {
	var amender readers.Amender
	if o := r.overlay; o != nil && !options.Feed {
		amender = o.Reader(options)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reader.Amend(amender)
}

// fillIdle fills the idle readers too, which most turns spare.
func (r *reading) fillIdle() {
	if r.subscriptions.StopSparing() {
		r.fillAll()
	}
}

// deadline is when a reader that was spared must be filled, or zero.
func (r *reading) deadline() time.Time { return r.subscriptions.Deadline() }

// endAll tells each reader that the node has stopped.
func (r *reading) endAll() {
	for _, s := range r.subscriptions.All() {
		s.end(ErrClosed)
	}
}

// addTo adds to a status how far the readers are behind, and what they have missed.
func (r *reading) addTo(status *Status) {
	for _, s := range r.subscriptions.All() {
		status.Messages.Unread = max(status.Messages.Unread, s.waiting())
	}
	status.Messages.Gaps = r.gaps
	status.Messages.Dropped[reasonSlowReader] = r.missedEvents // also 0: an alert sees a counter rise only if it was there before
	status.Transient.Missed = r.missedTransient
}
