package judge

import (
	"encoding/json"
	"slices"
	"time"

	"hearsay/internal/core/read/group"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

// This file holds the part of the consumer group checker that decides from when a group must consume its second topic.
// Several members may add that topic, for example on both sides of a partition. The earliest addition counts.

// addition describes one point from which the group consumes its second topic. It is a starting point for that topic,
// and its field topic is the stamp that the group's records have for it. The stamp is empty if nobody added the topic,
// because a start record had it.
type addition struct {
	groupStart
	records []string      // The topics of the progress records that have continued from it.
	savedAt time.Duration // When the last of those was written.
	removed bool          // No member had the topic for the retention time, so the group has dropped it.
}

// admission records that a worker with the second topic was admitted, and what its peer knew then.
type admission struct {
	at        time.Duration
	additions []*addition
	starts    []string
}

// stampIn returns the stamp of the second topic in a group's record, and whether the record has that topic.
func (c *crew) stampIn(text []byte) (stamp string, found bool) {
	var record struct {
		Filters []string
		Added   map[string]string
	}
	if json.Unmarshal(text, &record) != nil || !slices.Contains(record.Filters, c.addedTopic) {
		return "", false
	}
	return record.Added[c.addedTopic], true
}

func (c *crew) addition(stamp string) *addition {
	i := slices.IndexFunc(c.additions, func(a *addition) bool { return a.topic == stamp })
	if i < 0 {
		i = len(c.additions)
		c.additions = append(c.additions, &addition{groupStart: groupStart{topic: stamp}})
	}
	return c.additions[i]
}

// additionsAt lists the additions in a peer's table of values.
func (c *crew) additionsAt(h *Host) (list []*addition) {
	filter, _ := wire.ParseFilter(group.Prefix + "#") // The filter is valid.
	for _, m := range h.peer.Values([]wire.Filter{filter}) {
		if stamp, found := c.stampIn(m.Text); found {
			list = append(list, c.addition(stamp))
		}
	}
	return list
}

// noteProgress is called when h writes or deletes a progress record.
func (c *crew) noteProgress(h *Host, post *outbox.Post) {
	now := c.w.now
	for _, a := range c.additions {
		if len(post.Text) == 0 && slices.Contains(a.records, post.Topic) {
			a.removed = a.removed || now-a.savedAt+c.w.ages.drifted(now-a.savedAt) > h.retain()
		}
	}
	stamp, found := c.stampIn(post.Text)
	if !found {
		return
	}
	a := c.addition(stamp)
	a.savedAt = now
	if !slices.Contains(a.records, post.Topic) {
		a.records = append(a.records, post.Topic)
	}
	if a.writer == nil && stamp != "" {
		a.writer = c.w.Ledger.runs[h.origin]
		a.written = now
	}
}

// noteTopics is called when the group admits worker k.
func (c *crew) noteTopics(k *Worker) {
	if len(k.options.Topics) > 1 {
		for _, a := range c.additionsAt(k.host) {
			a.keepers = append(a.keepers, k.host)
		}
		c.admissions = append(c.admissions, admission{at: c.w.now, additions: c.additionsAt(k.host), starts: startsAt(k.host)})
	}
}

// hasRivals reports whether x is a job of the second topic, and that topic was added more than once.
func (c *crew) hasRivals(x sentMessage) bool {
	return len(c.additions) > 1 && c.w.message(x).topic == c.addedTopic
}

// lastingAdmissions returns the admissions that the group must honor. h is a peer of the healed mesh.
func (c *crew) lastingAdmissions(h *Host) []admission {
	present, starts := c.additionsAt(h), startsAt(h)
	isVoid := func(a *addition) bool {
		mayHaveDied := a.writer != nil && a.writer.End > 0 && !slices.Contains(present, a) && !c.isSaved(&a.groupStart)
		return a.removed || diesWithPublisher.grants(mayHaveDied)
	}
	hasDied := func(topic string) bool { return c.hasDied(c.start(topic), starts) }
	return slices.DeleteFunc(slices.Clone(c.admissions), func(a admission) bool {
		return slices.ContainsFunc(a.additions, isVoid) || slices.ContainsFunc(a.starts, hasDied)
	})
}

// isRead reports whether the group was already subscribed to the topic of job x when x was published.
func (c *crew) isRead(x sentMessage, admissions []admission) bool {
	m := c.w.message(x)
	if m.topic == c.topic {
		return true
	}
	if len(admissions) == 0 {
		return false
	}
	since := admissions[0].at
	return m.accepted() > since+startIsBlurred.margin(c.w.ages.drifted(c.w.now-since))
}
