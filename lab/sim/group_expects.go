package sim

import (
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/group"
)

// The part of the judge of groups that knows which starts must survive, what limits may repeat, where an added topic begins, and which
// jobs may wait.

// unblockedWithin is how long a job may wait behind a slow one of another shard, beside idle workers.
const unblockedWithin = 5 * time.Second

// isSaved reports whether a sound disk in the mesh must have a start: its writer has had the time to sync, or has acknowledged a
// later message.
func (c *crew) isSaved(s *groupStart) bool {
	w, h := c.w, s.writer.Host
	if h.disk == nil || !h.longRunning() || h.firewalled || diskFails.grants(h.disk.damaged || h.judge.disk.erased || h.disk.failed) {
		return false
	}
	later := func(m Message) bool { return m.Acknowledged && m.accepted() > s.written }
	if s.writer.speaker >= 0 && slices.ContainsFunc(w.Ledger.Speakers[s.writer.speaker].Messages, later) {
		return true
	}
	hadTime := s.writer.End > s.written+savedWithin+2*w.cfg.SyncEvery
	return hadTime && h.disk.outage.lasted(w.Now()) == 0 && !c.reach.paused(h, s.written)
}

// isFullFor reports whether the group's positions may be full, and then give a job again, as they would to any reader.
func (c *crew) isFullFor(x sentMessage) bool {
	return fullPositionRepeats.grants(c.w.judge.mayFillPosition(c.reportedAt >= 0) && c.w.judge.mayLookNew(c.w.judge.message(x), c.reportedAt))
}

// addition is when a group began to read its second topic.
type addition struct {
	by *Worker // the first member with that topic
	at time.Duration
}

// noteTopics notes a worker that was admitted.
func (c *crew) noteTopics(k *Worker) {
	if c.addition == nil && len(k.options.Topics) > 1 {
		c.addition = &addition{by: k, at: c.w.Now()}
	}
}

// noteAddedAgain is called when a peer saves where the second topic begins. That may move its beginning only if the peer could not
// know of the earlier one, or if the group has not read the topic for the retention time.
func (c *crew) noteAddedAgain(h *Host) {
	a := c.addition
	if a == nil {
		return
	}
	known := c.reach.informed(a.by, a.at, &Worker{host: h, run: h.run}, -1)
	if filterAddedAgain.grants(!known || c.w.Now()-a.at > c.w.cfg.Retain) {
		c.addition = nil
	}
}

// isRead reports whether the group read a job's topic when the job was published.
func (c *crew) isRead(x sentMessage) bool {
	m := c.w.judge.message(x)
	if m.topic == c.topic {
		return true
	}
	return c.addition != nil && m.accepted() > c.addition.at+startIsBlurred.margin(c.w.judge.ages.drifted(c.w.Now()-c.addition.at))
}

// judgeBlocked is called at the end of a slow job. If all other workers were quick and in reach, only jobs of the shards in which the
// slow worker has one may have waited.
func (c *crew) judgeBlocked(k *Worker, began time.Duration) {
	if !k.options.Share || k.hung || k.member.Unconfirmed() == 0 {
		return
	}
	others := slices.DeleteFunc(c.w.allWorkers(), func(other *Worker) bool { return other == k })
	canHelp := func(other *Worker) bool {
		return other.isQuick() && other.joined < began && len(other.options.Topics) == len(k.options.Topics) && c.reach.together(k, other, began)
	}
	calm := c.troubledAt <= began && len(c.starts) == 1 && c.reportedAt < 0 && !c.reach.lostARun(began-forgottenWithin)
	if !c.w.Armed.Note("blocked", calm && len(others) > 0 && !slices.ContainsFunc(others, func(other *Worker) bool { return !canHelp(other) })) {
		return
	}
	for speaker, s := range c.w.Ledger.Speakers {
		for i := range s.Messages {
			x := sentMessage{speaker, uint64(i + 1)}
			shard := group.ShardOf(&journal.Message{Origin: s.Origin, Seq: x.seq}, group.SharedShards)
			inShard := func(m journal.Message) bool { return group.ShardOf(&m, group.SharedShards) == shard }
			came, received := k.host.judge.arrivals[x]
			waited := received && came > began && c.w.Now()-came > unblockedWithin && c.w.judge.message(x).At > began
			if waited && c.w.judge.message(x).topic == c.topic && len(c.work[x]) == 0 && !slices.ContainsFunc(k.jobs, inShard) {
				c.violate(k, x, "blocked", "has had a slow job of another shard since %v, and %s still waits beside idle workers", began, c.name(x))
				return
			}
		}
	}
}
