package sim

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// This file checks kept values, which are like MQTT's retained messages: each topic has one current value. The checker
// has its own record of every write, and decides itself which write must win.

// write is a message that set or deleted a value.
type write struct {
	topic   string
	version uint64
	origin  wire.Origin
	seq     uint64
	text    string
	by      string
	at      time.Duration

	ttl       time.Duration
	transient bool
}

func (x *write) String() string {
	switch {
	case x == nil:
		return "no value"
	case x.text == "":
		return fmt.Sprintf("the deletion in number %d of %s", x.seq, x.by)
	}
	return fmt.Sprintf("the value in number %d of %s", x.seq, x.by)
}

// beats reports whether x wins against another write to the same topic. Every write wins against nil.
func (x *write) beats(other *write) bool {
	return other == nil || cmp.Or(cmp.Compare(x.version, other.version), cmp.Compare(x.origin, other.origin), cmp.Compare(x.seq, other.seq),
		cmp.Compare(len(other.text), len(x.text))) > 0 // The deletion at a value's expiry wins against that value.
}

// live returns x, or nil if x is a deletion.
func (x *write) live() *write {
	if x == nil || x.text == "" {
		return nil
	}
	return x
}

// valueJudge is a World's record of writes.
type valueJudge struct {
	byID   map[string]*write
	topics []string

	misdated map[string]bool   // The topics that a peer with a wrong clock has written.
	newest   map[string]*write // The winning write of each topic.
	mirror   mirror
}

// writeOf returns the write that m carries, or nil.
func (j *valueJudge) writeOf(m *journal.Message) *write {
	if end := j.byID[m.ID()+expiredMark]; end != nil && len(m.Text) == 0 {
		return end
	}
	return j.byID[m.ID()]
}

// expiredMark is a suffix for keys of valueJudge.byID. It marks the deletion that replaces an expired value.
const expiredMark = " expired"

// versionSlack is an upper bound on how far versions run ahead of the clock when several values are set within a
// millisecond.
const versionSlack = 100 * time.Millisecond

// valueReader is a program that follows values at one run of a peer.
type valueReader struct {
	server *Host  // The neighbor that last sent values to the peer by anti-entropy.
	served uint64 // How many values have arrived by anti-entropy.

	cursor  journal.Reader
	current bool
	last    map[string]*write // The last write read for each topic.
}

// JudgeValues adds two checking readers of values to every peer that starts from now on. The first reads from the
// peer's start. The second asks for the current values once the peer knows them. A third reader moves from peer to
// peer.
func (w *World) JudgeValues() {
	w.judge.values = &valueJudge{byID: map[string]*write{}, misdated: map[string]bool{}, newest: map[string]*write{}}
	w.judge.values.mirror = mirror{rng: rand.New(rand.NewPCG(w.cfg.Seed, 0x6d6972726f72)), versions: map[string]string{}, writes: map[string]*write{}}
}

// noteWrite records a write, and checks that the write replaces the value at the writing peer.
func (j *worldJudge) noteWrite(h *Host, head *wire.Head, origin wire.Origin, seq uint64, text []byte, accepted time.Duration) {
	values := j.values
	if values == nil {
		return
	}
	j.ages.copiesExpire = j.ages.copiesExpire || head.TTL > 0
	x := &write{topic: head.Topic, version: head.Version, origin: origin, seq: seq, text: string(text), by: h.Name, at: accepted, ttl: head.TTL}
	x.transient = origin != h.mesh.Self()
	if x.ttl > 0 {
		end := *x
		end.text = ""
		values.byID[wire.MessageID(x.origin, seq)+expiredMark] = &end
	}
	values.byID[wire.MessageID(x.origin, seq)] = x
	if !slices.Contains(values.topics, x.topic) {
		values.topics = append(values.topics, x.topic)
	}
	// While clocks are correct, the later write must win, even if the clocks were wrong earlier.
	values.misdated[x.topic] = values.misdated[x.topic] || h.clockError != 0 || j.ages.drift > 0 || j.disks.power.jumped
	j.w.Armed.Note("overruled", !values.misdated[x.topic])
	if earlier := values.newest[x.topic]; x.beats(earlier) {
		values.newest[x.topic] = x
	} else if !values.misdated[x.topic] && x.at-earlier.at > versionSlack {
		j.violateAt(h, nil, 0, "overruled", fmt.Sprintf("%v loses to %v, which was set %v earlier", x, earlier, x.at-earlier.at))
	}
	if got := values.table(h)[x.topic]; got != x.live() && accepted == j.w.Now() { // A queued write may expire, or lose to a later write.
		j.violateAt(h, nil, 0, "ignored", fmt.Sprintf("%s has published %v, and has %v of %s", h.Name, x, got, x.topic))
	}
}

// table returns, for each topic, the write that is the current value at h.
func (j *valueJudge) table(h *Host) map[string]*write {
	table := map[string]*write{}
	for _, m := range h.Values() {
		table[m.Topic] = j.byID[m.ID()]
	}
	return table
}

// readValues runs the host's readers of values. Each value must arrive unchanged, and never after a newer value of its
// topic.
func (j *hostValueJudge) readValues() {
	h := j.host
	if h.w.judge.values == nil || h.sender != nil {
		return
	}
	h.w.judge.values.mirror.read(h)
	log := h.mesh.Log()
	if len(j.valueReaders) == 0 || len(j.valueReaders) == 1 && j.readable() {
		r := &valueReader{cursor: log.Tail(true), current: len(j.valueReaders) == 1, last: map[string]*write{}}
		all, _ := wire.ParseFilter("#") // The filter is valid.
		log.Select(&r.cursor, []wire.Filter{all}, r.current)
		r.cursor.Transient()
		j.valueReaders = append(j.valueReaders, r)
	}
	for _, r := range j.valueReaders {
		for _, m := range log.Read(&r.cursor, nil, math.MaxInt) {
			x := h.w.judge.values.writeOf(&m)
			switch {
			case !m.Kept:
			case x == nil || x.topic != m.Topic || x.text != string(m.Text) || x.by != m.Name:
				h.w.judge.violateAt(h, nil, 0, "unexpected", fmt.Sprintf("a reader at %s gets a value of %s that does not match what any peer wrote", h.Name, m.Topic))
			case !x.beats(r.last[x.topic]):
				h.w.judge.violateAt(h, nil, 0, "rollback", fmt.Sprintf("a reader at %s gets %v after %v", h.Name, x, r.last[x.topic]))
			default:
				j.judgeSeries(r, x, &m)
				r.last[x.topic] = x
			}
		}
	}
}

// judgeSeries is called when a reader gets a value. A value can arrive in two ways: in the message that set it, or by
// anti-entropy from a neighbor's table of values. judgeSeries checks that the reader does not get the anti-entropy copy
// just before the message arrives. The rule applies if the neighbor that sent the copy also had the message, and is
// still connected.
func (j *hostValueJudge) judgeSeries(r *valueReader, x *write, m *journal.Message) {
	h := j.host
	if !m.Current || r.current || x.transient || h.w.cfg.Retain < defaultRetain || h.w.Overflown() || h.w.judge.disks.power.disks > 0 {
		return
	}
	k, known := h.w.Ledger.byName[x.origin]
	if !known || r.server == nil || !r.server.judge.values.hasMessage(k, x.seq) {
		return
	}
	if !slices.ContainsFunc(h.links, func(l linked) bool { return h.judge.neighbor(l) == r.server }) {
		return
	}
	run := h.run
	shownAt := h.w.Now()
	h.after(time.Second, func() {
		undisturbed := h.run == run && h.w.judge.lastFault < shownAt && x.at > h.judge.begun()+time.Second
		if undisturbed && k < len(h.judge.heard) && h.judge.heard[k].has(x.seq) && h.w.Ledger.Speakers[k].End < 0 {
			h.w.judge.violateAt(h, nil, 0, "overtaken", fmt.Sprintf("a reader at %s got %v from the table of values, just before the message with that value arrived", h.Name, x))
		}
	})
}

// hasMessage reports whether the peer has published or delivered message seq of publisher k.
func (j *hostValueJudge) hasMessage(k int, seq uint64) bool {
	h := j.host
	return h.w.Ledger.Speakers[k].Host == h || k < len(h.judge.heard) && h.judge.heard[k].has(seq)
}

// noteServer records which neighbor has sent values by anti-entropy. It is called after the peer has received frames
// from that neighbor.
func (j *hostValueJudge) noteServer(from *Host) {
	for _, r := range j.valueReaders {
		if served := j.host.mesh.ValueStats().Received; served > r.served {
			r.served = served
			r.server = from
		}
	}
}

// readable reports whether the peer would answer a request for its values.
func (j *hostValueJudge) readable() bool {
	state := j.host.mesh.ValueState()
	return state == journal.ValuesComplete || state == journal.ValuesAlone
}

// HasAllValues reports whether the peer has a neighbor and considers its table of values complete.
func (h *Host) HasAllValues() bool { return h.mesh.ValueState() == journal.ValuesComplete }

// Partial returns a violation if h has different values than other. There is one exception. A peer that cannot be
// dialled may have been isolated, and so have different values. Because h may have connected to such a peer, h may have
// that peer's value for any topic.
func (w *World) Partial(h, other *Host) *Violation {
	has := w.judge.values.table(h)
	unexplained := slices.Clone(w.judge.values.topics)
	for _, x := range w.hosts {
		if x == other || x.alive && x.firewalled {
			source := w.judge.values.table(x)
			unexplained = slices.DeleteFunc(unexplained, func(topic string) bool { return has[topic] == source[topic] })
		}
	}
	if len(unexplained) == 0 {
		return nil
	}
	return &Violation{Rule: "partial", Host: h, What: fmt.Sprintf("%s reports that its table of %d values is complete, but the table differs from the one at %s, which has %d", h.Name, len(h.Values()), other.Name, len(other.Values()))}
}

// shown returns the writes that a reader of all values and deletions gets at h.
func (j *valueJudge) shown(h *Host) map[string]*write {
	log := h.mesh.Log()
	cursor := log.Tail(true)
	log.Select(&cursor, nil, true)
	cursor.SelectDeletions()
	shown := map[string]*write{}
	for _, m := range log.Read(&cursor, nil, math.MaxInt) {
		shown[m.Topic] = j.writeOf(&m)
	}
	return shown
}

// holdsValues reports whether the judge counts this host's values. The peer must be long-running, not stopping, and
// dialable.
func (j *hostValueJudge) holdsValues() bool {
	return j.host.longRunning() && !j.host.stopping && !j.host.firewalled
}

// Disagreement returns a check for convergence. It first records the newest value of each topic that any peer has, or
// has acknowledged. The check returns a violation while peers or their readers differ in a value, or agree on one that
// is older than the recorded value.
func (w *World) Disagreement() func() *Violation {
	newest := map[string]*write{}
	for _, h := range w.hosts {
		if !h.judge.values.holdsValues() {
			continue
		}
		known := slices.Collect(maps.Values(w.judge.values.table(h)))
		for _, r := range h.judge.values.valueReaders {
			known = slices.AppendSeq(known, maps.Values(r.last))
		}
		for _, x := range known {
			if x.beats(newest[x.topic]) {
				newest[x.topic] = x
			}
		}
	}
	for _, x := range w.judge.values.byID {
		if !x.transient && w.judge.disks.onDisk(x.origin, x.seq) && x.beats(newest[x.topic]) {
			newest[x.topic] = x
		}
	}
	return func() *Violation {
		var agreed map[string]*write
		var first *Host
		for _, h := range w.hosts {
			if !h.judge.values.holdsValues() {
				continue
			}
			table := w.judge.values.table(h)
			if first == nil {
				first = h
				agreed = table
			}
			for _, topic := range w.judge.values.topics {
				if x := table[topic]; x != nil && x.ttl > 0 {
					return &Violation{Rule: "expired", Host: h, What: fmt.Sprintf("%s still has %v, which had %v to live", h.Name, x, x.ttl)}
				}
				if table[topic] != agreed[topic] {
					return &Violation{Rule: "disagree", Host: h, What: fmt.Sprintf("of %s, %s has %v, and %s has %v", topic, h.Name, table[topic], first.Name, agreed[topic])}
				}
			}
		}
		if first == nil {
			return nil
		}
		return cmp.Or(w.judge.values.reverted(agreed, newest), w.judge.readersBehind(agreed), w.judge.values.mirror.behind(w.judge.values.topics, w.judge.values.shown(first)))
	}
}

// reverted returns a violation if all peers agree on a value that is older than the newest known one.
func (j *valueJudge) reverted(agreed, newest map[string]*write) *Violation {
	for _, topic := range j.topics {
		got, want := agreed[topic], newest[topic]
		if want == nil || got == want.live() || got != nil && got.beats(want) || got == nil && j.deletedAfter(want) {
			continue
		}
		return &Violation{Rule: "reverted", What: fmt.Sprintf("of %s, all peers have %v, and one had %v", topic, got, want)}
	}
	return nil
}

func (j *valueJudge) deletedAfter(x *write) bool {
	for _, other := range j.byID {
		if other.topic == x.topic && other.text == "" && other.beats(x) {
			return true
		}
	}
	return false
}

// readersBehind returns a violation if a reader's last value of a topic is not the value that all peers have. A reader
// that did not ask for the current values may have no value for a topic.
func (j *worldJudge) readersBehind(agreed map[string]*write) *Violation {
	for _, h := range j.w.hosts {
		for _, r := range h.judge.values.valueReaders {
			for _, topic := range j.values.topics {
				last := r.last[topic]
				if h.judge.values.holdsValues() && (r.current || last != nil) && last.live() != agreed[topic] && !h.judge.values.waitsForTheDead() {
					return &Violation{Rule: "outdated", Host: h, What: fmt.Sprintf("of %s, a reader at %s has %v, and the peers have %v", topic, h.Name, last, agreed[topic])}
				}
			}
		}
	}
	return nil
}

// waitsForTheDead reports whether the peer holds messages back while it waits for an earlier one that was lost with its
// publisher. The peer's readers get those messages, and the values from the table, when that wait ends.
func (j *hostValueJudge) waitsForTheDead() bool {
	h := j.host
	for k, s := range h.w.Ledger.Speakers {
		if kept := h.judge.kept(s); s.End >= 0 && k < len(h.judge.heard) && len(kept) > 0 {
			for seq := h.judge.heard[k].last + 1; seq < kept[len(kept)-1]; seq++ {
				if !h.w.judge.somebodyHas(k, seq) {
					return true
				}
			}
		}
	}
	return false
}
