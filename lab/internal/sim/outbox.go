package sim

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/deadline"
	"hearsay/internal/core/mesh"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
	"hearsay/internal/quantity"
	"hearsay/lab/internal/sim/internal/judge"
)

// A simulated host sends through the real outbox (the queue of messages to publish), as package node does. The checkers
// record a message when the outbox publishes it, not when the outbox accepts it.

// hostPublisher is the part of a host that passes programs' messages to the peer's outbox, and answers those programs.
type hostPublisher struct {
	host     *Host
	out      *outgoing // The outbox of the current run.
	answered []func()  // The callbacks of callers whose answer is ready but not yet given.
	orders   []*order  // The messages with a key, from all runs.
	batches  []*batch  // The batches from all runs.
}

// outgoing holds the outbox of one run of a peer. It also wraps the peer's core, to observe what the outbox publishes.
type outgoing struct {
	*mesh.Mesh
	host       *Host
	box        *outbox.Outbox
	queued     [outbox.Lanes][]accepted // The accepted messages that are not yet published, in order.
	published  bool                     // The current call of publishQueued has published something.
	publishing bool                     // A call of publishQueued is in progress.
	retrying   bool                     // A turn is scheduled for the remaining messages.
}

// accepted is a message that the outbox has accepted, with the time of acceptance.
type accepted struct {
	outbox.Post
	at time.Duration
}

// answer receives the outbox's result for one caller. It postpones the callback until the peer has finished handling
// the current event, because the callback may call into the peer again.
type answer struct {
	host *Host
	done func(error)
}

func (a *answer) Answer(err error) {
	a.host.publisher.answered = append(a.host.publisher.answered, func() { a.done(err) })
}

func (pub *hostPublisher) callBack() {
	for len(pub.answered) > 0 {
		first := pub.answered[0]
		pub.answered = pub.answered[1:]
		first()
	}
}

// openOutbox creates the outbox for a new run. It must be called after the restore from disk.
func (pub *hostPublisher) openOutbox(keys outbox.Keys) {
	h := pub.host
	cfg := outbox.Config{Name: h.Name, Keys: keys, Retain: h.retain(), LogBytes: [outbox.Lanes]int{h.memory(), h.laneBytes()}}
	cfg.Visitor = h.sendOnly()
	if h.disk != nil {
		cfg.Disk = h.storage.saving
	}
	pub.out = &outgoing{Mesh: h.mesh, host: h}
	pub.out.box = outbox.New(cfg, pub.out, h.local())
}

// send submits a message to the peer's outbox, and lets the peer publish it immediately.
func (pub *hostPublisher) send(p outbox.Post) (outbox.Receipt, error) { return pub.submit(p, true) }

// submit passes a message to the peer's outbox. If turn is true, the peer publishes the message immediately. Otherwise
// the caller must call Host.perform later.
func (pub *hostPublisher) submit(p outbox.Post, turn bool) (outbox.Receipt, error) {
	h := pub.host
	if !h.running() || h.stopping {
		return outbox.Receipt{}, fmt.Errorf("%s does not run", h.Name)
	}
	box := pub.out.box
	if err := box.Prepare(&p); err != nil {
		return outbox.Receipt{}, err
	}
	if p.Keep && !h.KnowsValues() {
		return outbox.Receipt{}, ErrValuesUnknown
	}
	h.w.Counts.Events++
	before := box.Waiting(p.Lane())
	r, err := box.Accept(h.local(), &p, wire.Context{})
	if errors.Is(err, outbox.ErrValue) {
		pub.publishQueued()
		before = box.Waiting(p.Lane())
		r, err = box.AcceptValue(h.local(), &p, wire.Context{})
	}
	if box.Waiting(p.Lane()) > before { // The message is not a retry.
		pub.out.expect(p)
	}
	if turn {
		pub.publishQueued()
		h.perform()
	}
	return r, err
}

func (o *outgoing) expect(p outbox.Post) {
	p.Text = bytes.Clone(p.Text)
	o.queued[p.Lane()] = append(o.queued[p.Lane()], accepted{p, o.host.w.Now()})
}

func (pub *hostPublisher) publishIfQueued() (published bool) {
	return len(pub.out.queued[outbox.Events])+len(pub.out.queued[outbox.Transient]) > 0 && pub.publishQueued()
}

// publishQueued lets the outbox publish its queued messages, and reports whether it has published any.
func (pub *hostPublisher) publishQueued() bool {
	h := pub.host
	o := pub.out
	if o.publishing { // This call is re-entrant: an observer of the simulation has sent a message while the outbox was publishing.
		return false
	}
	o.publishing = true
	o.published = false
	for lane := range outbox.Lanes {
		for all := true; all && (o.box.Holds(lane) || o.box.Take(lane)); {
			all = o.box.Publish(h.local(), lane)
		}
	}
	o.publishing = false
	if o.box.Busy() && !o.retrying {
		o.retrying = true
		h.after(outbox.RetryEvery, func() {
			o.retrying = false
			h.perform()
		})
	}
	return o.published
}

func (o *outgoing) Publish(now time.Time, body []byte, parent wire.Context) error {
	return o.note(outbox.Events, o.Next(), body, o.Mesh.Publish(now, body, parent))
}

func (o *outgoing) PublishHeadedSince(now, since time.Time, body []byte, parent wire.Context) error {
	return o.note(outbox.Events, o.Next(), body, o.Mesh.PublishHeadedSince(now, since, body, parent))
}

func (o *outgoing) PublishTransient(now, since time.Time, body []byte, headed bool, parent wire.Context) error {
	return o.note(outbox.Transient, o.NextTransient(), body, o.Mesh.PublishTransient(now, since, body, headed, parent))
}

func (o *outgoing) PublishTransientUntraced(now time.Time, body []byte) error {
	return o.note(outbox.Transient, o.NextTransient(), body, o.Mesh.PublishTransientUntraced(now, body))
}

// note reports to the judges that the lane's oldest accepted message was published with sequence number seq. If the
// core has refused the message, note only returns the refusal.
func (o *outgoing) note(lane outbox.Lane, seq uint64, body []byte, refusal error) error {
	if refusal != nil {
		return refusal
	}
	h := o.host
	m := &o.queued[lane][0]
	o.queued[lane] = o.queued[lane][1:]
	o.published = true
	origin := o.Self()
	if lane == outbox.Transient {
		origin = o.TransientSelf()
		h.judge.NoteTransientPublished(origin, &m.Post, m.at, len(body))
	} else {
		h.publisher.notePublished(m.Key)
		h.reportPublished(seq, m)
	}
	h.w.judge.NoteBundle(m.Topic, m.Text)
	if m.Keep && judge.IsProgramTopic(m.Topic) {
		head, _ := wire.ParseHead(body[:wire.NewSealer(origin).HeadLen(body, seq)])
		h.judge.NoteWrite(&head, origin, seq, m.Text, m.at)
	}
	return nil
}

// reportUnpublished is called when a peer ends. It records the messages still in the outbox as published. The disk may
// already have saved them, and the peer then sends them after its restart.
func (pub *hostPublisher) reportUnpublished() {
	h := pub.host
	queued := pub.out.queued[outbox.Events]
	if h.disk == nil || len(queued) == 0 {
		return
	}
	hasKey := slices.ContainsFunc(queued, func(m accepted) bool { return m.Key != "" })
	// A message with a deduplication key is always recorded, because a retry may treat it as published.
	if !hasKey && !slices.Contains(h.disk.messages()[h.mesh.Self()], h.mesh.Next()) {
		return
	}
	for i, m := range queued {
		h.reportPublished(h.mesh.Next()+uint64(i), &m)
	}
}

// deadline returns the earliest time at which the protocol core, the outbox or a consumer group has a timer due. The
// zero time means never.
func (h *Host) deadline() time.Time {
	due := deadline.Earlier(h.mesh.Deadline(), h.publisher.out.box.Deadline())
	if h.workplace != nil {
		due = deadline.Earlier(due, h.workplace.Deadline())
	}
	return due
}

// await calls done with nil once a message is acknowledged, or with the error that prevents the acknowledgement. If the
// peer ends first, done is never called.
func (pub *hostPublisher) await(r outbox.Receipt, done func(error)) {
	pub.awaitAll([]outbox.Receipt{r}, done)
}

// awaitAll is await for several messages, with one answer for all.
func (pub *hostPublisher) awaitAll(receipts []outbox.Receipt, judge func(error)) {
	h := pub.host
	done := func(err error) {
		messages := quantity.Count(len(receipts), "message")
		switch {
		case err == nil:
			h.tell("acknowledges %s", messages)
		case errors.Is(err, outbox.ErrUnconfirmed):
			h.tell("acknowledges %s, which no neighbor has confirmed", messages)
			err = nil
		default:
			h.tell("does not acknowledge %s: %v", messages, err)
		}
		judge(err)
	}
	out := pub.out
	request, err := out.box.Request(slices.Values(receipts))
	if request == nil {
		done(err)
		return
	}
	ask := func() {
		out.box.Await(h.local(), request, &answer{h, done})
		h.perform()
	}
	if !request.Local {
		ask()
		return
	}
	h.storage.saving.acks.Wait(request.Spans, &answer{h, func(err error) {
		if err == nil {
			done(nil)
		} else {
			h.after(0, ask)
		}
	}})
	h.perform()
}
