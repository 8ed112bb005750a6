package sim

import (
	"fmt"
	"slices"
	"time"
)

// What the judge knows of the times for which data folders were off. No peer can measure such a time. So a message that has been
// through an outage may be taken for younger than it is, and after a wrong clock a reader may get a gap in place of a message.

// doubtSlack is how long after a folder's last record a message may be published and still be taken for one of that folder's time.
const doubtSlack = 2 * time.Second

// confirmedWithin is how long a neighbor takes at most to confirm a message, so that no later start holds it.
const confirmedWithin = 5 * time.Second

// comeback is one start of a peer from a folder that an earlier run has left.
type comeback struct {
	host      *Host
	at        time.Duration
	stoppedAt time.Duration // when the earlier run ended
	wroteAt   time.Duration // the folder's last record is no older than this
	syncedAt  time.Duration // likewise, without the writes of the last moments, which a power cut may have torn
	linkedAt  time.Duration // until when the host had had a neighbor; negative if it never had one
	misjudged bool          // the host's wall clock has been set since its last start, so its guess of the outage is wrong
}

// noteComeback is called when a peer has read a folder that is not new, and has found these messages in it.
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

// youngest is the latest time at which peers may take a message to be published. Each folder that returns may have been off for no
// time at all, as far as they can tell.
func (j *ageJudge) youngest(m *Message) time.Duration {
	list := j.w.judge.disks.power.comebacks
	after := make([]time.Duration, len(list)) // the answer once each comeback has happened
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
		case j.w.cfg.Limits > 0: // a full table merges doubts
			latest = c.at
		default:
			age := max(c.wroteAt-atStop, 0)
			// A confirmation is saved with the next write, and a power cut may take it from the last one.
			mayBeHeld := c.syncedAt-atStop < confirmedWithin
			if outage := c.at - c.wroteAt; outage < age+doubtSlack && mayBeHeld { // it may be held, and in doubt too
				age = max(age-outage, 0)
			}
			latest = max(latest, c.at-age)
		}
		after[i] = latest
	}
	return latest
}

// isMisjudged reports whether a wrong guess of an outage may have misled some peer about a message. That is never so for the guesses
// of a publisher that has been alone ever since, so those excuse nothing.
func (j *ageJudge) isMisjudged(x sentMessage) bool {
	w := j.w
	m := w.judge.message(x)
	publisher := w.Ledger.Speakers[x.speaker].Host
	return slices.ContainsFunc(w.judge.disks.power.comebacks, func(c comeback) bool {
		wasAlone := c.host == publisher && c.linkedAt < m.accepted()
		return c.misjudged && c.at >= m.At && !wasAlone
	})
}

// mayExpireEarly reports whether a wrong guess of an outage may have made a message expire.
func (j *ageJudge) mayExpireEarly(x sentMessage) bool {
	return clockExpiresEarly.grants(j.isMisjudged(x) && j.mayHaveExpired(j.w.judge.message(x)))
}

// mayTakeAgain reports whether an outage can make a message look new to a peer that has dropped the last numbers of publishers.
func (j *hostDiskJudge) mayTakeAgain(m *Message) bool {
	return forgottenRepeats.grants(j.host.w.judge.ages.youngest(m) > m.At && j.host.mesh.Log().Limits()["forgotten"] > 0)
}

// hasGapForClock reports whether a reader was told of a gap, which may stand for a message that a wrong clock has misdated.
func (r *Reader) hasGapForClock(x sentMessage) bool {
	return clockGivesGap.grants(r.gapAt >= r.w.judge.message(x).At && r.w.judge.ages.isMisjudged(x))
}

// judgeFolder demands that a sound folder has all that its host has acknowledged, and that the peer keeps what it alone has. A message
// that a neighbor may have got is not demanded once a wrong clock may have made it expire.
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
