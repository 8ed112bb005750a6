package sim

import (
	"fmt"
	"slices"
	"time"
)

// This file tracks outages: the periods for which peers with data folders were down. No peer can measure the length of
// an outage. A message that was stored during an outage may therefore seem newer than it is. After a restart with a
// wrong clock, a reader may get a gap instead of a message.

// doubtSlack is how long after a folder's last record a message may be published and still be treated as older than
// that folder's outage.
const doubtSlack = 2 * time.Second

// confirmedWithin is the longest time that a neighbor takes to acknowledge a message. After the acknowledgement, no
// restart treats the message as held back (not yet passed on).
const confirmedWithin = 5 * time.Second

// comeback describes one restart of a peer from the data folder of an earlier run.
type comeback struct {
	host      *Host
	at        time.Duration
	stoppedAt time.Duration // When the earlier run ended.
	wroteAt   time.Duration // A lower bound on the time of the folder's last record.
	syncedAt  time.Duration // The same bound without the last writes, which a power cut may have torn.
	linkedAt  time.Duration // When the host last had a neighbor. It is negative if the host never had one.
	misjudged bool          // The wall clock was set since the previous start, so the peer misjudges the outage's length.
}

// noteComeback records a restart from an existing data folder, in which the peer has found the given messages.
func (j *hostDiskJudge) noteComeback(found holdings) {
	h := j.host
	w := h.w
	c := comeback{host: h, at: w.Now(), linkedAt: -1, misjudged: h.startError != j.lastError || j.clockWasSet}
	for _, run := range w.Ledger.runs[:h.judge.origin] {
		if run.Host == h {
			c.stoppedAt = run.End
			c.linkedAt = max(c.linkedAt, run.Linked)
		}
	}
	for x := range found {
		at := w.judge.message(x).accepted()
		c.wroteAt = max(c.wroteAt, at)
		if at < c.stoppedAt-doubtSlack {
			c.syncedAt = max(c.syncedAt, at)
		}
	}
	j.clockWasSet = false
	w.judge.disks.power.comebacks = append(w.judge.disks.power.comebacks, c)
}

// youngest returns the latest publication time that peers may assume for m. As far as peers can know, each outage may
// have had a length of zero.
func (j *ageJudge) youngest(m *Message) time.Duration {
	list := j.w.judge.disks.power.comebacks
	after := make([]time.Duration, len(list)) // after[i] is the result after comeback i.
	latest := m.At
	for i, c := range list {
		atStop := m.At
		for k := range i {
			if list[k].at <= c.stoppedAt {
				atStop = after[k]
			}
		}
		switch {
		case m.accepted() > c.stoppedAt+doubtSlack:
		case j.w.cfg.Limits > 0: // A full table merges the uncertain periods.
			latest = c.at
		default:
			age := max(c.wroteAt-atStop, 0)
			// An acknowledgement is saved with the next write, and a power cut may destroy the last write.
			mayBeHeld := c.syncedAt-atStop < confirmedWithin
			if outage := c.at - c.wroteAt; outage < age+doubtSlack && mayBeHeld { // The message may be both held back and of uncertain age.
				age = max(age-outage, 0)
			}
			latest = max(latest, c.at-age)
		}
		after[i] = latest
	}
	return latest
}

// isMisjudged reports whether a wrong estimate of an outage's length may have misled some peer about the age of x.
// Estimates by a publisher that has had no neighbor since it accepted x cannot mislead, so they excuse nothing.
func (j *ageJudge) isMisjudged(x sentMessage) bool {
	w := j.w
	m := w.judge.message(x)
	publisher := w.Ledger.Speakers[x.speaker].Host
	return slices.ContainsFunc(w.judge.disks.power.comebacks, func(c comeback) bool {
		wasAlone := c.host == publisher && c.linkedAt < m.accepted()
		return c.misjudged && c.at >= m.At && !wasAlone
	})
}

// mayExpireEarly reports whether a wrong estimate of an outage's length may have made x expire.
func (j *ageJudge) mayExpireEarly(x sentMessage) bool {
	return clockExpiresEarly.grants(j.isMisjudged(x) && j.mayHaveExpired(j.w.judge.message(x)))
}

// mayTakeAgain reports whether an outage can make m look new to this peer, because the peer has evicted the last
// sequence numbers of some publishers.
func (j *hostDiskJudge) mayTakeAgain(m *Message) bool {
	return forgottenRepeats.grants(j.host.w.judge.ages.youngest(m) > m.At && j.host.mesh.Log().Limits()["forgotten"] > 0)
}

// hasGapForClock reports whether the reader got a gap that may refer to x, and a wrong clock may have misdated x.
func (r *Reader) hasGapForClock(x sentMessage) bool {
	return clockGivesGap.grants(r.gapAt >= r.w.judge.message(x).At && r.w.judge.ages.isMisjudged(x))
}

// judgeFolder checks that an undamaged data folder has every message that its host has acknowledged, and that the
// restarted peer retains these messages. If a neighbor may have received a message, the message is exempt once a wrong
// clock may have made it expire.
func (j *hostDiskJudge) judgeFolder(found holdings) {
	h := j.host
	w := h.w
	if !w.Armed.Note("unsaved", !diskFails.grants(h.disk.damaged) && !retentionEnds.grants(j.cramped())) {
		return
	}
	keeps := h.judge.holds()
	for k, s := range w.Ledger.Speakers {
		for i := 0; s.Host == h && i < len(s.Messages); i++ {
			m := &s.Messages[i]
			x := sentMessage{k, uint64(i + 1)}
			switch {
			case notYetSynced.grants(!m.Acknowledged), retentionEnds.grants(w.Now()-m.At >= h.judge.window()), w.judge.ages.mayExpireEarly(x):
			case !found[x]:
				w.judge.violateAt(h, s, x.seq, "unsaved", fmt.Sprintf("%s acknowledged number %d, which is not in its folder", h.Name, x.seq))
				return
			case !keeps[x]:
				w.judge.violateAt(h, s, x.seq, "unsaved", fmt.Sprintf("%s acknowledged number %d, and does not keep it", h.Name, x.seq))
				return
			}
		}
	}
}
