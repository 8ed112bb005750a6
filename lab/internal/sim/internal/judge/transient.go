package judge

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/mesh"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

// This file judges transient messages. They are not in the ledger, so the ledger's rules ignore them.

// chatter records the transient messages that one run of a peer has published.
type chatter struct {
	host     *Host
	run      uint32
	origin   wire.Origin
	messages []chat // Indexed by sequence number minus one.
}

type chat struct {
	at   time.Duration
	ttl  time.Duration
	text string
	kept bool // The message sets a value, so a reader may skip it in favor of a later value.
}

// NoteTransientPublished records a transient message of size bytes that the peer has just published. Its outbox
// accepted the message at the given time.
func (h *Host) NoteTransientPublished(origin wire.Origin, m *outbox.Post, accepted time.Duration, size int) {
	w := h.w
	c := w.transient.chatterOf(origin)
	if c == nil {
		c = &chatter{host: h, run: h.run, origin: origin}
		w.transient.chatters = append(w.transient.chatters, c)
	}
	c.messages = append(c.messages, chat{accepted, m.TTL, string(m.Text), m.Keep})
	w.transient.chatBytes += size + keptBeside
}

func (j *transientJudge) chatterOf(origin wire.Origin) *chatter {
	if i := slices.IndexFunc(j.chatters, func(c *chatter) bool { return c.origin == origin }); i >= 0 {
		return j.chatters[i]
	}
	return nil
}

// NoteTransientRead checks a transient message that a program has read at the host. Each must arrive unchanged, in
// order, only once, and before it expires.
func (h *Host) NoteTransientRead(m *journal.Message) {
	w := h.w
	c := w.transient.chatterOf(m.Origin)
	if c == nil || m.Seq > uint64(len(c.messages)) || c.messages[m.Seq-1].text != string(m.Text) || m.Missed > 0 || m.Gap {
		w.violateAt(h, nil, 0, "unexpected", fmt.Sprintf("%s delivered the transient message %s, which does not match what any peer published", h.Name, m.ID()))
		return
	}
	if h.transient.heard == nil {
		h.transient.heard = map[*chatter][]uint64{}
	}
	heard := h.transient.heard[c]
	if len(heard) > 0 && m.Seq <= heard[len(heard)-1] {
		w.violateAt(h, nil, 0, "order", fmt.Sprintf("%s delivered transient number %d of %s after number %d", h.Name, m.Seq, c.host.Name, heard[len(heard)-1]))
	}
	h.transient.heard[c] = append(heard, m.Seq)
	sent := c.messages[m.Seq-1]
	if age := w.now - sent.at; sent.ttl > 0 && age > sent.ttl+w.ages.ageSlack(age, m.Hops) {
		w.violateAt(h, nil, 0, "expired", fmt.Sprintf("%s delivered transient number %d of %s after %v, and it had %v to live", h.Name, m.Seq, c.host.Name, age, sent.ttl))
	}
}

// ageSlack returns the largest error in a peer's estimate of a message's age. Each hop adds clock drift, the latency
// and a small margin.
func (j *ageJudge) ageSlack(age time.Duration, hops int) time.Duration {
	const clockTold = 10 * time.Second // How long clocks may drift apart unnoticed.
	latency := time.Duration(float64(j.w.cfg.Latency.Max) * (1 + float64(j.w.cfg.Jitter)))
	drift := time.Duration(2 * j.drift * float64(age+clockTold))
	return time.Duration(hops) * (latency + 10*time.Millisecond + drift)
}

// Unchatted returns a check for lost transient messages. The check returns a violation while a peer lacks a message
// that it must get. A peer must get a message if the publisher still runs, none of the publisher's messages is about to
// expire, and the publisher reaches the peer.
func (w *World) Unchatted(within time.Duration) func() *Violation {
	due := map[*chatter]int{}
	for _, c := range w.transient.chatters {
		young := w.now+within-c.messages[0].at < mesh.TransientRetain*7/8
		if young && w.transient.chatBytes < int(w.cfg.RetainBytes)/mesh.TransientShare/2 {
			due[c] = len(c.messages)
		}
	}
	return func() *Violation {
		for _, c := range w.transient.chatters {
			if due[c] == 0 || c.host.run != c.run || !c.host.HoldsValues() {
				continue
			}
			for _, h := range w.transient.reachable(c.host)[1:] {
				if v := h.transient.lacksChat(c, due[c]); v != nil {
					return v
				}
			}
		}
		return nil
	}
}

func (j *hostTransientJudge) lacksChat(c *chatter, count int) *Violation {
	h := j.host
	for i, m := range c.messages[:count] {
		expected := m.ttl == 0 && !m.kept && m.at-h.begun()-time.Second > h.w.ages.mistaken()
		if _, has := slices.BinarySearch(j.heard[c], uint64(i+1)); expected && !has {
			return &Violation{Rule: "lost", Host: h, What: fmt.Sprintf("%s lacks transient number %d of %s", h.Name, i+1, c.host.Name)}
		}
	}
	return nil
}

// reachable lists from, and the long-running peers that it can reach.
func (j *transientJudge) reachable(from *Host) []*Host {
	reach := []*Host{from}
	for i := 0; i < len(reach); i++ {
		for _, l := range reach[i].links {
			if far := j.w.byID[l.id]; far.id == l.id && far.HoldsValues() && !slices.Contains(reach, far) {
				reach = append(reach, far)
			}
		}
	}
	return reach
}
