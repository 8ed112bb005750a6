package judge

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

// This file checks the counts of missed messages. A count must not exceed the number of messages that the reader lacks.
// Otherwise a large count would excuse any loss.

// startSlack is how long before a reader's start a message may be published and still be counted as missed after a
// resume. See internal/core/log/position/README.md.
const startSlack = 2 * time.Second

// counts records what one reader was told about the number of messages that it missed.
type counts struct {
	// missed is the total that all peers have reported to the reader. A peer reports a loss again after a resume if the
	// reader has received no message since. Such a repeat is not added.
	missed uint64
	// countedIn is the number of the stay in which missed last increased. The first stay is 1.
	countedIn int
	// unshown is the part of missed that has not yet appeared in the Missed field of a delivered message. If the reader
	// resumes, its next peer must report that part again.
	unshown uint64
	// counted is the number of missed messages that the reader's current subscription has reported.
	counted uint64
	// passable holds the messages that the reader may rightly have been told it missed. At the time of a report, the
	// reader lacked these messages and its peer could not deliver them.
	passable map[sentMessage]bool
	// lackedAtGap is like passable, for the gaps that say that messages are gone.
	lackedAtGap map[sentMessage]bool
	// had holds, for each publisher, the last sequence number that the reader's first peer had at the reader's start.
	had []uint64
	// firstPeer is the peer at which the reader started.
	firstPeer *Host
	// firstBegun is when firstPeer started.
	firstBegun time.Duration
	// keptAtStart holds the messages that firstPeer retained at the reader's start.
	keptAtStart holdings
	// lastAtStart holds the last of those messages of each publisher.
	lastAtStart map[wire.Origin]uint64
	// retold is how many missed messages may be reported a second time. A saved position that reaches its size limit
	// forgets which losses were already reported.
	retold uint64
}

// noteStart records which messages the peer of a new reader already has. The reader cannot miss those messages, unless
// it asks for history.
func (r *Reader) noteStart(h *Host) {
	r.had = make([]uint64, len(r.w.Ledger.Speakers))
	r.firstPeer = h
	r.firstBegun = h.begun()
	keeps := h.keeps()
	r.keptAtStart = r.w.holdingsOf(keeps)
	r.lastAtStart = map[wire.Origin]uint64{}
	for origin, kept := range keeps {
		if len(kept) > 0 {
			r.lastAtStart[origin] = kept[len(kept)-1]
		}
	}
	for k, s := range r.w.Ledger.Speakers {
		if k < len(h.heard) {
			r.had[k] = h.heard[k].last
		}
		if kept := keeps[s.Origin]; len(kept) > 0 && (h.folder == nil || s.Life == r.w.Ledger.runs[h.origin]) {
			r.had[k] = max(r.had[k], kept[len(kept)-1])
		}
	}
}

// noteMissed records which messages a report of missed messages may refer to. It is called after the reader has got the
// report, and has read the messages that came with it.
func (r *Reader) noteMissed() { r.passable = r.passableNow() }

// noteGone records which messages a gap with the cause journal.GapGone may refer to.
func (r *Reader) noteGone() {
	lacked := r.passableNow()
	maps.Copy(lacked, r.lackedAtGap)
	r.lackedAtGap = lacked
}

// passableNow returns the messages that the reader could rightly be told it missed, if it got such a report now. These
// are r.passable, plus the unread messages that its peer lacks or that may have expired.
func (r *Reader) passableNow() map[sentMessage]bool {
	w := r.w
	passable := map[sentMessage]bool{}
	maps.Copy(passable, r.passable)
	keeps := r.at.keeps()
	for k, s := range w.Ledger.Speakers {
		for i := range s.Messages {
			x := sentMessage{k, uint64(i + 1)}
			_, kept := slices.BinarySearch(keeps[s.Origin], x.seq)
			if !r.has(k, x.seq) && (!kept || w.ages.mayHaveExpired(&s.Messages[i]) || w.now-s.Messages[i].At > r.at.window()) {
				passable[x] = true
			}
		}
	}
	return passable
}

// mayHaveExpired reports whether a peer may consider m older than the retention time.
func (j *ageJudge) mayHaveExpired(m *Message) bool {
	w := j.w
	return w.now-m.At+w.disks.power.ahead > w.window()
}

// judgeMissed checks that the total count does not exceed the number of messages that the reader can have missed.
func (r *Reader) judgeMissed() {
	if most := r.mostMissed(r.passable); r.missed > most {
		r.violate(r.at, nil, 0, "invented", fmt.Sprintf("was told that it missed %d messages, and can have missed %d", r.missed, most))
	}
}

// isAtBound reports whether counting one more missed message would break the rule that judgeMissed checks.
func (r *Reader) isAtBound() bool { return r.missed >= r.mostMissed(r.passableNow()) }

func (r *Reader) mostMissed(passable map[sentMessage]bool) uint64 {
	most := r.retold
	for k := range r.w.Ledger.Speakers {
		most += r.countable(k, passable)
	}
	return most
}

// countable returns the largest number of one publisher's messages that may be reported to the reader as missed.
//
// A peer computes that number as the difference of two sequence numbers. If the reader's saved position has no entry
// for the publisher, the peer counts from zero, and so includes messages from before the reader's start (see
// internal/core/log/position/README.md). That is allowed only if the reader really lacks at least one message that it
// expects.
func (r *Reader) countable(speaker int, passable map[sentMessage]bool) uint64 {
	var lacked, last uint64
	messages := r.w.Ledger.Speakers[speaker].Messages
	for i := range messages {
		x := sentMessage{speaker, uint64(i + 1)}
		lacks := (passable[x] || r.skipped(x)) && r.mayExpect(x) && !r.w.leftNoTrace(x)
		// A position that lacks marks may forget that a message was read. If the message has expired
		// since, the peer counts it as missed.
		if lacks || fullPositionRecounts.grants(r.full && messages[i].At <= r.left) {
			lacked++
			last = x.seq
		}
	}
	if countWithoutNumber.grants(r.mayLackNumber(speaker)) {
		return last
	}
	return lacked
}

// skipped reports whether the reader lacks x and has read a later message from the same publisher. The reader will
// never get x, so counting x as missed is correct even if the peer has received x since. The rule "hidden" decides
// whether the peer should have delivered x.
func (r *Reader) skipped(x sentMessage) bool {
	return x.speaker < len(r.heard) && x.seq < r.heard[x.speaker].last && !r.has(x.speaker, x.seq)
}

// mayExpect reports whether peers may assume that the reader expects x. That includes any message for which the
// reader's first peer was still waiting, because such a message would have reached the reader whatever its age.
func (r *Reader) mayExpect(x sentMessage) bool {
	awaited := x.seq > r.hadOf(x.speaker) && r.w.ages.youngest(r.w.message(x)) > r.firstBegun
	return countBeforeStart.grants(r.rewound || awaited) || r.mayExpectFromStart(x)
}

// mayExpectFromStart reports whether peers may assume that x was published after the reader's start. Unlike mayExpect,
// it ignores that a loss notice (a gap) can move that start back in time.
func (r *Reader) mayExpectFromStart(x sentMessage) bool {
	w := r.w
	if r.history || countBeforeStart.grants(w.disks.misdating()) {
		return true
	}
	if had := r.hadOf(x.speaker); had > 0 && !r.full {
		return x.seq > had
	}
	m := &w.Ledger.Speakers[x.speaker].Messages[x.seq-1]
	return countBeforeStart.grants(r.began-w.ages.youngest(m)-startSlack <= w.ages.mistaken())
}

func (r *Reader) hadOf(speaker int) uint64 {
	if speaker < len(r.had) {
		return r.had[speaker]
	}
	return 0
}

// mayLackNumber reports whether the reader's position may have had no sequence number for a publisher that had already
// published.
func (r *Reader) mayLackNumber(speaker int) bool {
	messages := r.w.Ledger.Speakers[speaker].Messages
	if had := r.hadOf(speaker); had > 0 && !r.full { // The first peer forgets a publisher whose messages have all expired.
		return r.began-messages[had-1].At > r.w.window()
	}
	return r.full || messages[0].At <= r.began
}

// toldOf reports whether the numbers of missed messages reported to the reader so far account for every message in
// list.
func (r *Reader) toldOf(list []sentMessage) bool {
	return uint64(len(list)) <= r.missed && !slices.ContainsFunc(list, func(x sentMessage) bool { return !r.passable[x] })
}

// wasToldOf reports whether the reader has got a loss notice, with or without a count, that may refer to x.
func (r *Reader) wasToldOf(x sentMessage) bool {
	return r.passable[x] || r.gapAt >= r.w.message(x).At
}
