package sim

import (
	"fmt"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/readers"
	"hearsay/lab/internal/sim/internal/judge"
)

// Reader is a program that reads messages at a peer, and survives that peer's end. It saves its position after every
// message, and resumes from that position at the same peer or at another one.
//
// The judge keeps its own record of the messages and loss reports that the reader got, independently of the peers.
type Reader struct {
	Name string

	w     *World
	at    *Host // It is nil while the reader is disconnected.
	sub   *Subscription
	saved string // The position at which the reader disconnected.

	started bool
	history bool   // The reader asks for messages from before its start.
	digest  digest // The hash of the reader's messages, loss reports and saved positions.

	judge *judge.Reader
}

// NewReader returns a reader that has not started. If history is true, the reader asks for all retained messages. The
// judge decodes the traffic on links only while readers exist, so create readers before the peers start.
func (w *World) NewReader(name string, history bool) *Reader {
	r := &Reader{Name: name, w: w, history: history, judge: w.judge.NewReader(name)}
	w.readers = append(w.readers, r)
	return r
}

// Away reports whether the reader has started and is now disconnected.
func (r *Reader) Away() bool { return r.started && r.at == nil }

// Read starts the reader at h, or resumes it there from its position. It does nothing if the peer of h is not running.
func (r *Reader) Read(h *Host) {
	if !h.running() || h.stopping {
		return
	}
	r.leave()
	if !r.started {
		r.begin(h)
	} else if err := r.resume(h); err != nil {
		r.judge.NoteRefusal(h.judge, err)
		return
	}
	r.at = h
	r.judge.NoteSubscribed(h.judge, r.sub.Missed(), r.sub.Gaps())
	r.sub.notify = r.poll
	r.poll()
	r.judge.NoteFirstPoll()
}

// begin opens the reader's first subscription. If the peer has the option History, its first subscription gets the
// history, however late it starts.
func (r *Reader) begin(h *Host) {
	r.started = true
	r.history = r.history || h.options.History && !h.subscribed
	r.judge.NoteBegin(h.judge, r.history)
	h.subscribed = true
	// The judges of retained values use separate readers, so this one reads raw log messages.
	r.sub = h.subscribe(readers.Options{History: r.history, Raw: true})
}

func (r *Reader) resume(h *Host) (err error) {
	r.judge.NoteResume(h.judge, r.saved)
	r.sub, err = h.resume(r.saved, readers.Options{Raw: true})
	return err
}

// Unsubscribe makes all readers at the host save their positions and disconnect.
func (h *Host) Unsubscribe() {
	for _, r := range h.w.readers {
		if r.at == h {
			r.leave()
		}
	}
	h.subs = readers.Set[*Subscription]{}
	h.judge.NoteUnsubscribed()
}

func (r *Reader) leave() {
	if r.at == nil {
		return
	}
	r.judge.NoteDisconnect()
	r.saved = r.sub.Position()
	r.digest.addText(r.saved)
	r.sub.Close()
	r.at = nil
}

// poll consumes the messages and loss reports that have arrived.
func (r *Reader) poll() {
	batch := r.sub.Take()
	n := r.judge.NoteMissed(r.sub.Missed())
	if n > 0 {
		r.digest.add(uint64(r.w.now), n)
		r.tell("is told that it missed %d", n)
	}
	if gaps, cause := r.sub.Gaps(), r.sub.reader.Cause(); r.judge.NoteGaps(gaps, cause) {
		r.digest.add(uint64(r.w.now), gaps)
		r.digest.addText(fmt.Sprint(cause))
		r.tell("is told of a gap: %v", cause)
	}
	for i := range batch {
		r.receive(&batch[i])
	}
	if n > 0 {
		r.judge.JudgeMissed()
	}
}

func (r *Reader) receive(m *journal.Message) {
	speaker, ok := r.judge.NoteRead(m)
	if !ok {
		return
	}
	r.digest.add(uint64(r.w.now), uint64(speaker), m.Seq)
	if len(r.w.watch) > 0 {
		r.w.observe(r.at, &Observation{Reader: r, Read: m})
	}
}

func (r *Reader) tell(format string, args ...any) {
	if len(r.w.watch) > 0 {
		r.w.observe(r.at, &Observation{Reader: r, Told: fmt.Sprintf(format, args...)})
	}
}

// SetClock sets the error of the host's wall clock. Zero makes the clock correct. A peer reads the wall clock when it
// starts, and uses a monotonic clock afterward. In a running peer, the change affects only the versions of values and
// the timestamps of messages.
func (h *Host) SetClock(wrongBy time.Duration) {
	h.judge.NoteClock(wrongBy)
	h.clockError = wrongBy
	if h.alive {
		h.mesh.Log().FollowClock(wrongBy - h.startError)
	}
}
