package clustertest

import (
	"maps"
	"slices"

	"hearsay/lab/internal/maelstrom/protocol"
)

// LogEntry is an offset and a message.
type LogEntry = [2]int64

// Broker is a correct log that both nodes share. A test plants a bug by setting a hook.
type Broker struct {
	Logs    map[string][]LogEntry
	Commits map[string]int64
	// Send may take over a send, and then reports true.
	Send func(q *Asked) bool
	// Poll may change what a poll returns for a key.
	Poll func(q *Asked, key string, entries []LogEntry) []LogEntry
}

func NewBroker() *Broker { return &Broker{Logs: map[string][]LogEntry{}, Commits: map[string]int64{}} }

// Add appends a message. The offsets have gaps.
func (b *Broker) Add(q *Asked) int64 {
	offset := int64(10 + 2*len(b.Logs[q.Body.Key]))
	b.Logs[q.Body.Key] = append(b.Logs[q.Body.Key], LogEntry{offset, int64(q.Body.Msg)})
	return offset
}

func (q *Asked) AnswerOffset(offset int64) bool {
	q.Answer("offset", protocol.MustMarshal(offset))
	return true
}

// Handle applies a request, and answers it.
func (b *Broker) Handle(q *Asked) {
	switch q.Body.Type {
	case protocol.TypeSend:
		if b.Send == nil || !b.Send(q) {
			q.AnswerOffset(b.Add(q))
		}
	case protocol.TypePoll:
		msgs := map[string][]LogEntry{}
		for _, key := range slices.Sorted(maps.Keys(q.Body.Offsets)) {
			msgs[key] = slices.DeleteFunc(slices.Clone(b.Logs[key]), func(e LogEntry) bool { return e[0] < q.Body.Offsets[key] })
			if b.Poll != nil {
				msgs[key] = b.Poll(q, key, msgs[key])
			}
		}
		q.Answer("msgs", protocol.MustMarshal(msgs))
	case protocol.TypeCommit:
		maps.Copy(b.Commits, q.Body.Offsets)
		q.Acknowledge()
	case protocol.TypeListCommits:
		q.Answer("offsets", protocol.MustMarshal(b.Commits))
	}
}
