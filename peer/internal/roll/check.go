package roll

import (
	"fmt"
	"strings"
	"time"

	"hearsay/internal/lack"
	"hearsay/peer/planted"
)

// A read by time is whole only if each machine of the site is accounted for:
//
//   - A neighbor tells what it has over its link (package plumtree).
//   - A machine whose mark dates its absence after the end of the read had handed its messages on by then.
//   - Any other machine must answer a call that was made for the read. So a machine is missed before any link has timed out.

const (
	// unnoticedFor is how long before the date of its mark a machine's messages may have stopped arriving. A link times out in three
	// seconds. The rest is a guess at what a connection's buffers hold.
	unnoticedFor = 10 * time.Second
	// checkEvery bounds the calls for reads. One call serves all reads that wait.
	checkEvery = 200 * time.Millisecond
	// checkAgainAfter is when an unanswered call is repeated.
	checkAgainAfter = time.Second
	// missingTimeout is how long a read waits for the answer of a machine that is known to be missing.
	missingTimeout = time.Second
	// silentTimeout is how long it waits for any other machine. Links heal in that time, or a roll call marks the machine.
	silentTimeout = 10 * time.Second
	// namedMissing is how many peers a sentence names.
	namedMissing = 5
)

// check is the state of the calls that this peer makes for its reads.
type check struct {
	callAt   time.Time // when the next call is due; zero if no read waits for one
	calledAt time.Time // when the last call was made
	seriesAt time.Time // when the calls began that have followed each other without a pause since
	wakeAt   time.Time // an answer has arrived, so the reads need a turn; zero otherwise

	answers map[string]*answered // by name; only for the peers that the last read needed
}

// distantPeer is a peer that belongs to the site, and is no neighbor.
type distantPeer struct {
	name    string
	listed  bool      // it has a record
	missing bool      // its record is marked, or its link has broken
	known   time.Time // when its record was written
	// present is the time up to which its messages are known to have arrived. It is zero if there is no such time.
	present time.Time
}

func (r *Roster) distant(now time.Time) (list []distantPeer) {
	for _, m := range r.Machines() {
		if r.isNear(m.Name) {
			continue
		}
		p := distantPeer{name: m.Name, listed: true, missing: m.Marked(), known: m.Written}
		if m.Marked() && m.Dated {
			p.present = now.Add(-m.Away(now) - unnoticedFor)
		}
		list = append(list, p)
	}
	for _, v := range r.stillVanished(now) {
		list = append(list, distantPeer{name: v.name, missing: true, present: v.at.Add(-unnoticedFor)})
	}
	return list
}

// Judge says whether the peers beyond the neighbors may have messages of a time that this peer lacks. It has them called, so the
// caller asks again.
func (r *Roster) Judge(now time.Time, q lack.Query) (v lack.Verdict) {
	if q.Since > q.Until || planted.On(planted.IgnoreRoster) {
		return lack.Verdict{}
	}
	until := r.started.Add(q.Until)
	asOf := r.started.Add(q.AsOf)
	var machines, unlisted []string
	peers := r.distant(now)
	r.check.keepAnswersOf(peers)
	for _, p := range peers {
		answer := r.check.answers[p.name]
		switch {
		case p.present.After(until):
		case !answer.calledAt.Before(asOf):
			v = v.And(r.judgeMarks(now, answer, q))
		case len(r.neighbors.linked) > 0 && !r.left && r.check.awaits(now, asOf, &p):
			v.Wait = true
		case !p.listed:
			unlisted = append(unlisted, p.name)
		default:
			machines = append(machines, p.name)
			if !p.missing {
				r.Suspect(now)
			}
		}
	}
	if len(machines)+len(unlisted) == 0 {
		return v
	}
	return v.And(lack.Verdict{Cause: lack.Unreached, Absent: lack.Absent{Machines: joinNames(machines), Unlisted: joinNames(unlisted)}})
}

// keepAnswersOf makes room for the answers of some peers, and drops all others.
func (c *check) keepAnswersOf(peers []distantPeer) {
	kept := make(map[string]*answered, len(peers))
	for _, p := range peers {
		kept[p.name] = c.answers[p.name]
		if kept[p.name] == nil {
			kept[p.name] = new(answered)
		}
	}
	c.answers = kept
}

// awaits reports whether a read is to wait for a peer's answer, and then plans a call.
func (c *check) awaits(now, asOf time.Time, p *distantPeer) bool {
	if c.callAt.IsZero() && now.Sub(c.calledAt) > 2*checkAgainAfter {
		c.seriesAt = now
	}
	askedAt := later(asOf, c.seriesAt)
	timeout := missingTimeout
	if !p.missing {
		askedAt = later(askedAt, p.known)
		timeout = silentTimeout
	}
	if now.Sub(askedAt) >= timeout {
		return false
	}
	pause := checkAgainAfter
	if c.calledAt.Before(asOf) {
		pause = checkEvery
	}
	due := later(now, c.calledAt.Add(pause))
	if c.callAt.IsZero() || due.Before(c.callAt) {
		c.callAt = due
	}
	return true
}

func (r *Roster) callForReads(now time.Time) {
	c := &r.check
	if c.callAt.IsZero() || now.Before(c.callAt) {
		return
	}
	c.callAt = time.Time{}
	c.calledAt = now
	r.post(CallTopic, question{Caller: r.peer.ID, At: now.Sub(r.started)}.text())
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// joinNames lists names for a sentence.
func joinNames(names []string) string {
	if more := len(names) - namedMissing; more > 0 {
		return fmt.Sprintf("%s, and %d more", strings.Join(names[:namedMissing], ", "), more)
	}
	return strings.Join(names, ", ")
}
