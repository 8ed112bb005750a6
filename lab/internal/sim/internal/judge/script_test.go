package judge

import (
	"cmp"
	"fmt"
	"iter"
	"math/rand/v2"
	"time"

	"hearsay/internal/core/log/bundle"
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
	"hearsay/internal/quantity"
	"hearsay/lab/internal/sim/armed"
)

// The tests of this package run no peers. They make up the reports, and the answers to the judge's questions.

// script plays the part of the machines.
type script struct {
	*World
	failure *Violation // The first violation that a report has revealed.
}

// fakePeer retains every message that it is given, and has no values.
type fakePeer struct {
	Peer // It is nil, so a question that the tests do not expect causes a panic.
	log  []outbox.ID
}

func (p *fakePeer) InMemory() iter.Seq2[wire.Origin, uint64] {
	return func(yield func(wire.Origin, uint64) bool) {
		for _, id := range p.log {
			if !yield(id.Origin, id.Seq) {
				return
			}
		}
	}
}

func (p *fakePeer) Bundles() *bundle.Dictionary { return bundle.NewDictionary(nil) }

// healthyDisk is a disk on which nothing has gone wrong.
type healthyDisk struct{ Disk }

func (healthyDisk) Faults() DiskFaults { return DiskFaults{} }

// newScript returns a LAN without hosts.
func newScript(cfg Config) *script {
	cfg.Latency = quantity.Range{Min: 50 * time.Microsecond, Max: 250 * time.Microsecond}
	cfg.Domains = 1
	cfg.Retain = cmp.Or(cfg.Retain, 10*time.Minute)
	cfg.RetainBytes = cmp.Or(cfg.RetainBytes, 1<<20)
	cfg.RetransmitMax = 8 * time.Second
	s := &script{}
	s.World = New(cfg, &armed.Tally{}, func(v Violation) { s.failure = cmp.Or(s.failure, &v) })
	return s
}

// meshOf returns a full mesh of n peers that have run for ten seconds.
func meshOf(cfg Config, n int) *script {
	s := newScript(cfg)
	for range n {
		s.join(s.add(nil))
	}
	s.pass(10 * time.Second)
	return s
}

func (s *script) pass(d time.Duration) { s.NoteTime(s.now + d) }

func (s *script) add(folder Disk) *Host {
	return s.Add(fmt.Sprint("peer-", len(s.hosts)+1), Options{Retain: s.cfg.Retain, RetainBytes: s.cfg.RetainBytes}, folder)
}

// start starts a peer, which has no links.
func (s *script) start(h *Host) {
	id := wire.NewID(rand.New(rand.NewPCG(uint64(h.Number), uint64(h.run))))
	h.NoteStart(Start{Name: h.Name, Origin: wire.NewOrigin(id, uint64(h.run+1))}, &fakePeer{})
	h.NoteFault()
}

// join starts a peer, and links it to all others.
func (s *script) join(h *Host) {
	s.start(h)
	for _, far := range s.hosts {
		if far != h && far.alive {
			h.NoteLinkUp(wire.Conn(far.Number), far.id, true)
			far.NoteLinkUp(wire.Conn(h.Number), h.id, false)
		}
	}
}

func (s *script) kill(h *Host) {
	h.NoteEnding()
	h.NoteFault()
	h.NoteEnd()
	for _, far := range s.hosts {
		if far.alive {
			far.NoteLinkDown(wire.Conn(h.Number))
		}
	}
}

// pretend publishes a message that reaches nobody, not even its publisher's log.
func (s *script) pretend(h *Host) *journal.Message {
	m := &journal.Message{Origin: s.Ledger.runs[h.origin].Origin, Seq: 1, Text: []byte("text")}
	if speaker, _ := s.Ledger.SpeakerOf(m.Origin); speaker != nil {
		m.Seq += uint64(len(speaker.Messages))
	}
	h.NotePublished(m.Seq, &outbox.Post{Text: m.Text}, s.now)
	return m
}

// broadcast publishes a message that all running peers deliver and retain.
func (s *script) broadcast(from *Host) *journal.Message {
	m := s.pretend(from)
	for _, h := range s.hosts {
		if !h.alive {
			continue
		}
		peer := h.peer.(*fakePeer)
		peer.log = append(peer.log, outbox.ID{Origin: m.Origin, Seq: m.Seq})
		if h != from {
			h.NoteDelivery(m)
		}
	}
	return m
}

func ruleOf(v *Violation) string {
	if v == nil {
		return ""
	}
	return v.Rule
}
