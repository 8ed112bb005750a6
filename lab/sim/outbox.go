package sim

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/mesh"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
	"hearsay/lab/quantity"
)

// A host sends through the peers' own outbox, as package node does. The judges learn of a message when that publishes it.

// hostPublisher is the part of a host that passes programs' messages to the peer's outbox, and answers those programs.
type hostPublisher struct {
	host     *Host
	out      *outgoing // The outbox of the current run.
	answered []func()  // The callbacks of callers whose answer is ready but not yet given.
	orders   []*order  // The messages with a key, from all runs.
	batches  []*batch  // The batches from all runs.
}

// outgoing is the outbox of one run of a peer, and its core as the outbox sees it.
type outgoing struct {
	*mesh.Mesh
	host       *Host
	box        *outbox.Outbox
	queued     [outbox.Lanes][]accepted // and not yet published, in order
	published  bool                     // something, in this call of publishQueued
	publishing bool                     // that call is under way
	retrying   bool                     // a turn is planned for what is left
}

// accepted is what a caller has given to the outbox.
type accepted struct {
	outbox.Post
	at time.Duration
}

// answer is a caller of the outbox. It learns the outcome after the turn, since it may use the peer.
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

// openOutbox follows the restore.
func (pub *hostPublisher) openOutbox(keys outbox.Keys) {
	h := pub.host
	limit := h.memory()
	cfg := outbox.Config{Name: h.Name, Keys: keys, Retain: h.retain(), LogBytes: [outbox.Lanes]int{limit, limit / mesh.TransientShare}}
	if h.needsRoomForGroup() {
		cfg.LogBytes[outbox.Transient] = leastBytes
	}
	cfg.Visitor = h.sendOnly()
	if h.disk != nil {
		cfg.Disk = h.storage.saving
	}
	pub.out = &outgoing{Mesh: h.mesh, host: h}
	pub.out.box = outbox.New(cfg, pub.out, h.local())
}

// send has the peer accept a message, and gives it a turn.
func (pub *hostPublisher) send(p outbox.Post) (outbox.Receipt, error) { return pub.submit(p, true) }

// submit has the peer accept a message. Without turn, the caller gives it one after further messages.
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
	if box.Waiting(p.Lane()) > before { // it is no retry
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

// tendOutbox is publishQueued with the copies of values that are due.
func (pub *hostPublisher) tendOutbox() (published bool) {
	if pub.host.mesh.CopiesDue() {
		pub.out.box.AcceptCopies()
	}
	return pub.publishIfQueued()
}

func (pub *hostPublisher) publishIfQueued() (published bool) {
	return len(pub.out.queued[outbox.Events])+len(pub.out.queued[outbox.Transient]) > 0 && pub.publishQueued()
}

// publishQueued gives the outbox its turn, and reports whether it has published.
func (pub *hostPublisher) publishQueued() bool {
	h := pub.host
	o := pub.out
	if o.publishing { // a watcher has had the peer send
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

func (o *outgoing) AppendCopy(b []byte) ([]byte, bool) {
	longer, added := o.Mesh.AppendCopy(b)
	if added {
		_, sealed, _ := bytes.Cut(longer[len(b):], []byte("~"))
		_, text, _ := bytes.Cut(sealed, []byte(" "))
		o.expect(outbox.Post{Text: text, Hidden: true})
	}
	return longer, added
}

func (o *outgoing) Publish(now time.Time, body []byte, parent wire.Context) error {
	return o.note(outbox.Events, o.Next(), body, o.Mesh.Publish(now, body, parent))
}

func (o *outgoing) PublishHeadedSince(now, since time.Time, body []byte, parent wire.Context) error {
	return o.note(outbox.Events, o.Next(), body, o.Mesh.PublishHeadedSince(now, since, body, parent))
}

func (o *outgoing) PublishCopy(now time.Time, body []byte) error {
	return o.note(outbox.Events, o.Next(), body, o.Mesh.PublishCopy(now, body))
}

func (o *outgoing) PublishTransient(now, since time.Time, body []byte, headed bool, parent wire.Context) error {
	return o.note(outbox.Transient, o.NextTransient(), body, o.Mesh.PublishTransient(now, since, body, headed, parent))
}

func (o *outgoing) PublishTransientUntraced(now time.Time, body []byte) error {
	return o.note(outbox.Transient, o.NextTransient(), body, o.Mesh.PublishTransientUntraced(now, body))
}

// note tells the judges that number seq is the oldest accepted message of a lane, unless the core has refused it.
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
		h.judge.transient.noteChat(chat{m.at, m.TTL, string(m.Text), m.Keep}, len(body))
	} else {
		h.publisher.notePublished(m.Key)
		h.w.Ledger.publish(h.w, h, seq, m)
	}
	if m.Keep && !isRecordOfMachine(m.Topic) {
		head, _ := wire.ParseHead(body[:wire.NewSealer(origin).HeadLen(body, seq)])
		h.w.judge.noteWrite(h, &head, origin, seq, m.Text, m.at)
	}
	return nil
}

// noteUnpublished is called when a run ends. Its disk may have messages that were written ahead, which the next run passes on.
func (j *hostJudge) noteUnpublished() {
	h := j.host
	queued := h.publisher.out.queued[outbox.Events]
	if h.disk == nil || len(queued) == 0 {
		return
	}
	hasKey := slices.ContainsFunc(queued, func(m accepted) bool { return m.Key != "" })
	if !hasKey && !slices.Contains(h.disk.messages()[h.mesh.Self()], h.mesh.Next()) { // the one with the key may be published already
		return
	}
	for i, m := range queued {
		h.w.Ledger.publish(h.w, h, h.mesh.Next()+uint64(i), &m)
	}
}

// deadline is when the core, the outbox or a consumer group needs a turn. The zero time means never.
func (h *Host) deadline() time.Time {
	due := earlier(h.mesh.Deadline(), h.publisher.out.box.Deadline())
	if h.workplace != nil {
		due = earlier(due, h.workplace.Deadline())
	}
	return due
}

func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// await calls done once a message is acknowledged, or with the reason why it is not. If the peer ends before, it never does.
func (pub *hostPublisher) await(r outbox.Receipt, done func(error)) {
	pub.awaitAll([]outbox.Receipt{r}, done)
}

// awaitAll is await for several messages, with one answer for all.
func (pub *hostPublisher) awaitAll(receipts []outbox.Receipt, judge func(error)) {
	h := pub.host
	done := func(err error) {
		if err == nil {
			h.tell("acknowledges %s", quantity.Count(len(receipts), "message"))
		} else {
			h.tell("does not acknowledge %s: %v", quantity.Count(len(receipts), "message"), err)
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
