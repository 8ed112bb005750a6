package mqtt

import (
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/read/readers"
	"hearsay/peer/mqtt/internal/transport"
	"hearsay/peer/node"
)

// listedClients limits the clients that the status lists. Further clients are only counted.
const listedClients = 100

// counts holds the server's counters since it started. Each client counts its own messages, and those counts are added here when the
// client leaves.
type counts struct {
	accepted, missed, wills atomic.Uint64
	knownLosses             atomic.Uint64
	in, out                 transport.Traffic

	received, delivered uint64 // guarded by Server.mu
}

func (c *counts) addLoss(lost readers.Losses) {
	c.missed.Add(lost.Missed + lost.Gaps)
	c.knownLosses.Add(lost.Known())
}

// countLoss counts a loss that no feed or worker has reported, so that the node does not know of it.
func (s *Server) countLoss(lost readers.Losses) {
	s.counts.addLoss(lost)
	s.gate.Core.CountLoss(lost)
}

// addStatus adds the server's counters, clients and warnings to the node's status. It runs on the node's loop.
func (s *Server) addStatus(status *node.Status) {
	if s.ctx.Err() != nil {
		return
	}
	m := &node.MQTTStatus{
		Listeners: s.Addrs(), Accepted: s.counts.accepted.Load(), Missed: s.counts.missed.Load(), Wills: s.counts.wills.Load(),
		KnownLosses: s.counts.knownLosses.Load(),
		Duplicates:  s.crossings.Duplicates.Load(), Looped: s.crossings.Looped.Load(),
		Refused: s.refusals.Counts(), Clients: []node.MQTTClient{},
	}
	online := s.countMessages(m)
	m.Connections = len(online)
	slices.SortFunc(online, func(a, b *client) int { return strings.Compare(a.id, b.id) })
	for _, c := range online[:min(len(online), listedClients)] {
		m.Clients = append(m.Clients, node.MQTTClient{
			ID: c.id, User: c.user, Addr: c.socket.raw.RemoteAddr().String(), Transport: c.socket.transport, Protocol: c.version.String(),
			Persistent: c.session.persistent, SinceMS: time.Since(c.began).Milliseconds(),
			Filters: int(c.filterCount.Load()), Received: c.received.Load(), Delivered: c.delivered.Load(),
		})
	}
	status.MQTT = m
	status.Warnings = append(status.Warnings, s.circleWarnings()...)
	s.bridgeLoss.AddTo(status, doctor.BridgeMissed)
	s.bridgeReply.AddTo(status, doctor.BridgeReplies)
	s.bridgeRefusal.AddTo(status, doctor.BridgeRefused)
	for _, w := range s.files.watched {
		if err := w.trouble.Load(); err != nil {
			status.Warnings = append(status.Warnings, node.Warning{
				Cause: "mqtt-file", Text: "a file of the MQTT server cannot be used, and its earlier content stays in force: " + (*err).Error(),
				Remedy: "correct the file, or the peer will not start again",
			})
		}
	}
}

// countMessages sets the counts of messages, and returns the connected clients.
func (s *Server) countMessages(m *node.MQTTStatus) (online []*client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	m.Received = s.counts.received
	m.Delivered = s.counts.delivered
	for _, c := range s.clients {
		m.Received += c.received.Load()
		m.Delivered += c.delivered.Load()
		if c.accepted.Load() && c.ctx.Err() == nil {
			online = append(online, c)
		}
	}
	return online
}

// takeCounts moves a client's message counts to the server. The caller must hold s.mu.
func (s *Server) takeCounts(c *client) {
	s.counts.received += c.received.Swap(0)
	s.counts.delivered += c.delivered.Swap(0)
}
