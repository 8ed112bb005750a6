package judge

import (
	"fmt"
	"slices"
	"time"
)

// This file tracks outages: the periods for which peers with data folders were down. No peer can measure how long it
// was down, so a message that was on its disk during that time may seem newer than it is. After a restart with a wrong
// clock, a reader may get a loss notice (a gap) instead of such a message.

// doubtSlack is a margin around the moment at which a peer went down. A message that was published up to doubtSlack
// after that moment may still be treated as published before it.
const doubtSlack = 2 * time.Second

// confirmedWithin is the longest time that a neighbor takes to acknowledge a message. A publisher that restarts without
// such an acknowledgement assumes that it has not yet passed the message on.
const confirmedWithin = 5 * time.Second

// comeback describes one restart of a peer from the data folder of an earlier run.
type comeback struct {
	host      *Host
	at        time.Duration
	stoppedAt time.Duration // When the earlier run ended.
	wroteAt   time.Duration // A lower bound on the time of the folder's last record.
	syncedAt  time.Duration // Like wroteAt, but ignores the writes just before the end, which a power cut may have torn.
	linkedAt  time.Duration // When the host last had a neighbor. It is negative if the host never had one.
	misjudged bool          // The wall clock was set since the previous start, so the peer misjudges the outage's length.
}

// noteComeback records a restart from an existing data folder, in which the peer has found the given messages.
func (j *hostDiskJudge) noteComeback(found holdings) {
	h := j.host
	w := h.w
	c := comeback{host: h, at: w.now, linkedAt: -1, misjudged: h.startError != j.lastError || j.clockWasSet}
	for _, run := range w.Ledger.runs[:h.origin] {
		if run.Host == h {
			c.stoppedAt = run.End
			c.linkedAt = max(c.linkedAt, run.Linked)
		}
	}
	for x := range found {
		at := w.message(x).accepted()
		c.wroteAt = max(c.wroteAt, at)
		if at < c.stoppedAt-doubtSlack {
			c.syncedAt = max(c.syncedAt, at)
		}
	}
	j.clockWasSet = false
	w.disks.power.comebacks = append(w.disks.power.comebacks, c)
}

// youngest returns the latest publication time that peers may assume for m. A restarted peer cannot measure how long it
// was down, and may assume no time at all. For example, a message that was stored through an outage of an hour may seem
// an hour newer than it is.
func (j *ageJudge) youngest(m *Message) time.Duration {
	list := j.w.disks.power.comebacks
	after := make([]time.Duration, len(list)) // after[i] is the latest assumed publication time after restart list[i].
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
		case j.w.cfg.Limits > 0: // With reduced limits, peers merge their records of outages, so m may seem as new as this restart.
			latest = c.at
		default:
			age := max(c.wroteAt-atStop, 0)
			// The restarted peer may believe that it never passed m on. A neighbor's acknowledgement is saved only with
			// the next write, and a power cut may destroy that write.
			mayBeHeld := c.syncedAt-atStop < confirmedWithin
			// Both errors may add up, so m may seem newer by the outage's length once more.
			if outage := c.at - c.wroteAt; outage < age+doubtSlack && mayBeHeld {
				age = max(age-outage, 0)
			}
			latest = max(latest, c.at-age)
		}
		after[i] = latest
	}
	return latest
}

// isMisjudged reports whether some peer may be wrong about the age of x, because a host restarted with a changed wall
// clock after x was published. A restart of the publisher itself does not count if the publisher had had no neighbor
// since it accepted x.
func (j *ageJudge) isMisjudged(x sentMessage) bool {
	w := j.w
	m := w.message(x)
	publisher := w.Ledger.Speakers[x.speaker].Host
	return slices.ContainsFunc(w.disks.power.comebacks, func(c comeback) bool {
		wasAlone := c.host == publisher && c.linkedAt < m.accepted()
		return c.misjudged && c.at >= m.At && !wasAlone
	})
}

// mayExpireEarly reports whether a wrong estimate of an outage's length may have made x expire.
func (j *ageJudge) mayExpireEarly(x sentMessage) bool {
	return clockExpiresEarly.grants(j.isMisjudged(x) && j.mayHaveExpired(j.w.message(x)))
}

// mayExpireEarly is like ageJudge.mayExpireEarly, but goes by this peer's own retention time.
func (h *Host) mayExpireEarly(x sentMessage) bool {
	w := h.w
	apparentAge := w.now - w.message(x).At + w.disks.power.ahead
	return clockExpiresEarly.grants(w.ages.isMisjudged(x) && apparentAge > h.window())
}

// mayTakeAgain reports whether this peer may deliver m a second time. Two things must coincide: the peer has evicted
// the last sequence numbers of some publishers, and a restart has made m look newer than it is.
func (j *hostDiskJudge) mayTakeAgain(m *Message) bool {
	return forgottenRepeats.grants(j.host.w.ages.youngest(m) > m.At && j.host.peer.Limits()["forgotten"] > 0)
}

// hasGapForClock reports whether the reader may skip x because a wrong clock may have misdated x. The reader must have
// got a loss notice (a gap) since x was published.
func (r *Reader) hasGapForClock(x sentMessage) bool {
	return clockGivesGap.grants(r.gapAt >= r.w.message(x).At && r.w.ages.isMisjudged(x))
}

// hasGapForDoubt reports whether the reader has got a gap while its peer lacked x, and the peer may have been unable to
// tell whether x is older than the reader.
func (r *Reader) hasGapForDoubt(x sentMessage) bool {
	if !r.lackedAtGap[x] {
		return false
	}
	for seq := uint64(1); seq < x.seq; seq++ {
		if r.has(x.speaker, seq) {
			return false
		}
	}
	m := r.w.message(x)
	moved := r.w.ages.mostMoved(x)
	startLost := slices.ContainsFunc(r.stays, func(s stay) bool { return s.startLost && s.warned && m.At < s.began })
	return doubtGivesGap.grants(startLost || moved > 0 && m.accepted()-moved < r.began+startSlack)
}

// mostMoved returns the most by which restarts may have moved the date of x, or of a later message of its publisher. A peer
// that lacks x can only estimate its date from those.
func (j *ageJudge) mostMoved(x sentMessage) time.Duration {
	var most time.Duration
	messages := j.w.Ledger.Speakers[x.speaker].Messages[x.seq-1:]
	for i := range messages {
		m := &messages[i]
		if date := j.youngest(m); date > m.At {
			most = max(most, date-m.accepted())
		}
	}
	return most
}

// judgeFolder checks that an undamaged data folder has every message that its host has acknowledged, and that the
// restarted peer retains these messages. If a neighbor may have received a message, the message is exempt once a wrong
// clock may have made it expire.
func (j *hostDiskJudge) judgeFolder(found holdings) {
	h := j.host
	w := h.w
	if !w.armed.Note("unsaved", !diskFails.grants(h.folder.Faults().Damaged) && !retentionEnds.grants(j.cramped())) {
		return
	}
	keeps := h.holds()
	for k, s := range w.Ledger.Speakers {
		for i := 0; s.Host == h && i < len(s.Messages); i++ {
			m := &s.Messages[i]
			x := sentMessage{k, uint64(i + 1)}
			switch {
			case notYetSynced.grants(!m.Acknowledged), retentionEnds.grants(w.now-m.At >= h.window()), h.mayExpireEarly(x):
			case !found[x]:
				w.violateAt(h, s, x.seq, "unsaved", fmt.Sprintf("%s acknowledged number %d, which is not in its folder", h.Name, x.seq))
				return
			case !keeps[x]:
				w.violateAt(h, s, x.seq, "unsaved", fmt.Sprintf("%s acknowledged number %d, and does not keep it", h.Name, x.seq))
				return
			}
		}
	}
}
