package sim

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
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

// chatReader is a program that reads transient messages at one run of a peer.
type chatReader struct {
	cursor journal.Reader
	heard  map[*chatter][]uint64 // The sequence numbers received from each publisher, in order.
}

// JudgeTransient adds a checking reader of transient messages to every peer that starts from now on.
func (w *World) JudgeTransient() { w.judge.transient.judgesTransient = true }

// PostTransient is like Post, but sends a transient message. If the topic is empty, the message has only a text.
func (h *Host) PostTransient(head wire.Head, keep bool, text []byte) (seq uint64, err error) {
	if h.options.Older {
		return 0, errors.New("a peer of an earlier release has no transient messages")
	}
	post := outbox.Post{Text: text}
	if head.Topic != "" {
		post = postOf(&head, keep, text)
	}
	post.Transient = true
	r, err := h.publisher.send(post)
	return r.Seq, err
}

// noteChat records a transient message of size bytes that the peer has just published.
func (j *hostTransientJudge) noteChat(message chat, size int) {
	h := j.host
	w := h.w
	c := w.judge.transient.chatterOf(h.mesh.TransientSelf())
	if c == nil {
		c = &chatter{host: h, run: h.run, origin: h.mesh.TransientSelf()}
		w.judge.transient.chatters = append(w.judge.transient.chatters, c)
	}
	c.messages = append(c.messages, message)
	w.judge.transient.chatBytes += size + keptBeside
}

func (j *transientJudge) chatterOf(origin wire.Origin) *chatter {
	if i := slices.IndexFunc(j.chatters, func(c *chatter) bool { return c.origin == origin }); i >= 0 {
		return j.chatters[i]
	}
	return nil
}

// readTransient reads the host's new transient messages. Each must arrive unchanged, in order, only once, and before it
// expires.
func (j *hostTransientJudge) readTransient() {
	h := j.host
	if !h.w.judge.transient.judgesTransient || h.sender != nil {
		return
	}
	log := h.mesh.Log()
	if j.chatReader == nil {
		j.chatReader = &chatReader{cursor: log.Tail(false), heard: map[*chatter][]uint64{}}
		j.chatReader.cursor.Transient()
	}
	for _, m := range log.Read(&j.chatReader.cursor, nil, math.MaxInt) {
		if m.Transient {
			j.judgeChat(&m)
		}
	}
}

// TransientOrigin is the origin of the transient messages that the peer publishes in its present run.
func (h *Host) TransientOrigin() wire.Origin { return h.mesh.TransientSelf() }

// showTransient reports to the watchers the transient messages that the peer has received. It skips the internal topics
// under $hearsay/.
func (h *Host) showTransient() {
	lane := h.mesh.Log().Lane()
	if lane == nil || len(h.w.watch) == 0 {
		return
	}
	if h.laneReader == nil {
		h.laneReader = new(lane.Delivered(false))
		h.laneReader.Raw()
	}
	for _, m := range lane.Read(h.laneReader, nil, math.MaxInt) {
		if !strings.HasPrefix(m.Topic, "$hearsay/") {
			h.w.observe(h, &Observation{Transient: &m})
		}
	}
}

func (j *hostTransientJudge) judgeChat(m *journal.Message) {
	h := j.host
	w := h.w
	c := w.judge.transient.chatterOf(m.Origin)
	if c == nil || m.Seq > uint64(len(c.messages)) || c.messages[m.Seq-1].text != string(m.Text) || m.Missed > 0 || m.Gap {
		w.judge.violateAt(h, nil, 0, "unexpected", fmt.Sprintf("%s delivered the transient message %s, which does not match what any peer published", h.Name, m.ID()))
		return
	}
	heard := j.chatReader.heard[c]
	if len(heard) > 0 && m.Seq <= heard[len(heard)-1] {
		w.judge.violateAt(h, nil, 0, "order", fmt.Sprintf("%s delivered transient number %d of %s after number %d", h.Name, m.Seq, c.host.Name, heard[len(heard)-1]))
	}
	j.chatReader.heard[c] = append(heard, m.Seq)
	sent := c.messages[m.Seq-1]
	if age := w.Now() - sent.at; sent.ttl > 0 && age > sent.ttl+w.judge.ages.ageSlack(age, m.Hops) {
		w.judge.violateAt(h, nil, 0, "expired", fmt.Sprintf("%s delivered transient number %d of %s after %v, and it had %v to live", h.Name, m.Seq, c.host.Name, age, sent.ttl))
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
// expire, and the publisher reaches the peer through upgraded peers.
func (w *World) Unchatted(within time.Duration) func() *Violation {
	due := map[*chatter]int{}
	for _, c := range w.judge.transient.chatters {
		young := w.Now()+within-c.messages[0].at < mesh.TransientRetain*7/8
		if young && w.judge.transient.chatBytes < int(w.cfg.RetainBytes)/mesh.TransientShare/2 {
			due[c] = len(c.messages)
		}
	}
	return func() *Violation {
		for _, c := range w.judge.transient.chatters {
			if due[c] == 0 || c.host.run != c.run || !c.host.judge.values.holdsValues() {
				continue
			}
			for _, h := range w.judge.transient.upgradedReach(c.host)[1:] {
				if v := h.judge.transient.lacksChat(c, due[c]); v != nil {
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
		expected := m.ttl == 0 && !m.kept && m.at-h.judge.begun()-time.Second > h.w.judge.ages.mistaken()
		if _, has := slices.BinarySearch(j.chatReader.heard[c], uint64(i+1)); expected && !has {
			return &Violation{Rule: "lost", Host: h, What: fmt.Sprintf("%s lacks transient number %d of %s", h.Name, i+1, c.host.Name)}
		}
	}
	return nil
}

// upgradedReach lists from, and the long-running peers that it can reach without passing a peer of an earlier release.
func (j *transientJudge) upgradedReach(from *Host) []*Host {
	reach := []*Host{from}
	for i := 0; i < len(reach); i++ {
		for _, l := range reach[i].links {
			if far := j.w.byID[l.id]; far.id == l.id && far.judge.values.holdsValues() && !far.options.Older && !slices.Contains(reach, far) {
				reach = append(reach, far)
			}
		}
	}
	return reach
}
