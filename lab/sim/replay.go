package sim

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/wire"
)

// This file judges reads by time. Each such read must end, and must either return all messages in its time range or
// warn that it may be incomplete.

// Replay describes a read of the messages between two times.
type Replay struct {
	Ago     time.Duration // The range starts this long before now. 0 selects all retained messages.
	Until   time.Duration // The range ends this long after now. A negative value is in the past.
	Filters []string      // An empty list selects all messages.
}

// replay is the state of one Replay at one run of a peer.
type replay struct {
	host    *Host
	run     uint32
	sub     *Subscription
	filters []wire.Filter

	began        time.Duration
	since, until time.Duration // The time range, by the World's clock. fromStart overrides since.
	fromStart    bool          // The range has no lower bound.
	last         map[int]uint64
	read         holdings
	ended        bool
}

// Replay begins a read by time, as package node does, if the peer runs. The filters must be valid.
func (h *Host) Replay(spec Replay) {
	if !h.running() || h.stopping {
		return
	}
	w := h.w
	r := &replay{host: h, run: h.run, began: w.Now(), fromStart: spec.Ago == 0, last: map[int]uint64{}, read: holdings{}}
	r.since = w.Now() - time.Duration(float64(spec.Ago)/h.speed)
	r.until = w.Now() + time.Duration(float64(spec.Until)/h.speed)
	for _, text := range spec.Filters {
		filter, err := wire.ParseFilter(text)
		if err != nil {
			panic(err)
		}
		r.filters = append(r.filters, filter)
	}
	wall := h.local().Add(h.clockError - h.startError)
	options := readers.Options{Filters: r.filters, History: true, Until: wall.Add(spec.Until)}
	if !r.fromStart {
		options.Since = wall.Add(-spec.Ago)
	}
	w.judge.replays = append(w.judge.replays, r)
	w.Armed.Note("short", false)
	r.sub = h.subscribe(options)
	r.sub.notify = r.poll
	if r.sub.reader.EndsIn() > 0 {
		h.after(r.until-w.Now()+1, r.wake)
	}
	r.sub.fill()
	h.perform()
}

// wake simulates the node's timer for the end of the time range.
func (r *replay) wake() {
	if h := r.host; h.running() {
		h.mesh.Log().Advance(h.local())
		h.perform()
	}
}

// poll consumes the messages that have arrived, and checks the result once the read has ended.
func (r *replay) poll() {
	if r.ended {
		return
	}
	w := r.host.w
	for _, m := range r.sub.Take() {
		k, known := w.Ledger.byName[m.Origin]
		x := sentMessage{k, m.Seq}
		switch {
		case m.Kept: // Retained values are checked in values.go.
			continue
		case !known || m.Seq > uint64(len(w.Ledger.Speakers[k].Messages)):
			w.judge.violateAt(r.host, nil, 0, "unexpected", fmt.Sprintf("%v gets %s, which no peer published", r, m.ID()))
			return
		case !r.matches(w.judge.message(x)):
			r.violate(x, "unexpected", "gets %s, which no filter matches")
		case m.Seq <= r.last[k]:
			r.violate(x, "order", "gets %s twice, or after a later one")
		}
		r.last[k] = m.Seq
		r.read[x] = true
	}
	if !r.sub.reader.Ended(r.sub.log) {
		return
	}
	r.ended = true
	r.host.after(0, r.sub.Close) // Close later, because the turn is still iterating over the subscriptions.
	cause := r.sub.reader.Incomplete()
	r.host.tell("ends a read by time with %d messages, incomplete: %q", len(r.read), cause)
	if cause == "" {
		r.judgeWhole()
	}
}

func (r *replay) matches(m *Message) bool {
	return len(r.filters) == 0 || slices.ContainsFunc(r.filters, func(f wire.Filter) bool { return m.topic != "" && f.Match(m.topic) })
}

// judgeWhole checks that a read which has ended without a warning is complete.
func (r *replay) judgeWhole() {
	h := r.host
	w := h.w
	if len(h.links) == 0 {
		w.judge.violateAt(h, nil, 0, "short", fmt.Sprintf("%v ends without a warning, although the peer is alone", r))
		return
	}
	for _, x := range r.expected().inOrder() {
		if m := w.judge.message(x); m.event && r.matches(m) && r.covers(m) && w.Armed.Note("short", true) && !r.read[x] {
			r.violate(x, "short", "ends without a warning, and without %s")
			return
		}
	}
}

// expected lists the messages that the read must return if they match its filters and time range. These are the
// messages that this peer, or any host that it knows of, had when the read was due to end. If the range has a start
// time, the list also has the messages that this peer has delivered or that have expired. The read must warn if it
// cannot return them.
func (r *replay) expected() holdings {
	h := r.host
	w := h.w
	due := max(r.began, r.until)
	all := h.judge.heldSince(due)
	for _, other := range h.judge.siteMates() {
		maps.Copy(all, other.judge.disk.storedSince(due))
	}
	if r.fromStart { // Such a read asks only for the messages that this peer should retain.
		maps.DeleteFunc(all, func(x sentMessage, _ bool) bool { return !h.judge.shouldKeep(w.judge.message(x)) })
		return all
	}
	for k, s := range w.Ledger.Speakers {
		for i := range s.Messages {
			x := sentMessage{k, uint64(i + 1)}
			delivered := k < len(h.judge.heard) && h.judge.heard[k].has(x.seq) && h.judge.arrivals[x] < due
			expired := r.began-s.Messages[i].At > h.retain()+w.judge.ages.drifted(h.retain()) && s.Messages[i].Heard > 0
			if delivered || expired {
				all[x] = true
			}
		}
	}
	return all
}

// covers reports whether m was clearly published within the read's time range. It allows for the error that a message's
// age gains from peer to peer.
func (r *replay) covers(m *Message) bool {
	w := r.host.w
	slack := time.Millisecond + w.judge.ages.drifted(w.Now()-m.At+time.Second)
	earliest, latest := w.judge.guesses.datesOf(m)
	begun := r.fromStart || earliest-slack-w.judge.ages.overaged() > r.since
	return begun && latest+slack+w.judge.ages.underaged() < r.until
}

func (r *replay) String() string {
	return fmt.Sprintf("the read by time that began at %s at %v", r.host.Name, r.began)
}

// violate reports a violation. The format what has one %s for the name of message x.
func (r *replay) violate(x sentMessage, rule, what string) {
	w := r.host.w
	w.judge.violateAt(r.host, w.Ledger.Speakers[x.speaker], x.seq, rule, r.String()+" "+fmt.Sprintf(what, w.judge.nameOfMessage(x)))
}

// Unended returns a violation if some read by time has not ended. Otherwise it returns nil.
func (w *World) Unended() *Violation {
	for _, r := range w.judge.replays {
		if h := r.host; !r.ended && h.alive && h.run == r.run && slices.Contains(h.subs.All(), r.sub) {
			return &Violation{Rule: "unended", Host: h, What: fmt.Sprintf("%v has not ended", r)}
		}
	}
	return nil
}

// underaged returns how much newer than its real age a message may seem. Peers do not count a message's time on the
// network or in a connection's queue. A message passes each peer at most once.
func (j *ageJudge) underaged() (sum time.Duration) {
	for _, h := range j.w.hosts {
		sum += h.judge.longestTransit
	}
	return sum
}

func (j *worldJudge) nameOfMessage(x sentMessage) string {
	return fmt.Sprintf("number %d of %s", x.seq, j.w.Ledger.Speakers[x.speaker].name)
}

// tell reports to the watchers what a program at the host was told.
func (h *Host) tell(format string, args ...any) {
	if len(h.w.watch) > 0 {
		h.w.observe(h, &Observation{Told: fmt.Sprintf(format, args...)})
	}
}
