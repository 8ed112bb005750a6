package mqtt

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"
	"time"

	"hearsay/peer/internal/parts"
	"hearsay/peer/node"
	"hearsay/peer/wire"
)

// A payload that does not fit one message goes in parts: see package parts. Those of a retained payload are kept values too.

const (
	// partsWithin is how long a delivery waits for parts that have not reached this peer yet. Then the message counts as missed.
	partsWithin = 5 * time.Second
	partsPoll   = 50 * time.Millisecond
)

// A count that the format does not allow would be negative here.
const _ = uint(parts.MaxCount - (maxPayload+packetRoom)/parts.Size - 1)

// value returns a topic's kept value, or nil if it has none.
func (s *Server) value(ctx context.Context, topic string) (*node.Message, error) {
	values, err := s.node.Values(ctx, topic)
	if len(values) == 0 {
		return nil, err
	}
	return &values[0], nil
}

// keptParts is how many parts a topic's present value has. If the node cannot tell, the sweeper deletes them later.
func (s *Server) keptParts(ctx context.Context, post *node.Post) int {
	if !post.Keep {
		return 0
	}
	if old, _ := s.value(ctx, post.Topic); old != nil {
		return parts.ManifestIn(old.Headers).Count
	}
	return 0
}

// post is Send without the wait for copies.
func (s *Server) post(ctx context.Context, post node.Post) (node.Receipt, error) {
	post.Async = true
	return s.node.Send(ctx, post)
}

// sent is the receipts of one payload.
type sent struct {
	head  node.Receipt // of the message on its topic
	parts []node.Receipt
}

// send publishes a message of any size.
func (s *Server) send(ctx context.Context, post *node.Post) (sent, error) {
	if s.keptParts(ctx, post) == 0 {
		if receipt, err := s.post(ctx, *post); !errors.Is(err, node.ErrTooLong) {
			return sent{head: receipt}, err
		}
	}
	// One at a time, so that the parts of two payloads do not mix.
	if err := acquire(ctx, s.parting); err != nil {
		return sent{}, err
	}
	defer func() { <-s.parting }()
	before := s.keptParts(ctx, post)
	count := 0
	receipt, err := s.post(ctx, *post)
	receipts := sent{head: receipt}
	if errors.Is(err, node.ErrTooLong) {
		count = (len(post.Text) + parts.Size - 1) / parts.Size
		receipts, err = s.sendParts(ctx, post, count)
	}
	switch {
	case !post.Keep:
	case err == nil:
		s.deleteParts(ctx, post.Topic, count, before)
	default:
		s.deleteParts(ctx, post.Topic, before, count)
	}
	return receipts, err
}

// sendParts sends the last part first. So a table without room refuses a payload before its predecessor is overwritten.
func (s *Server) sendParts(ctx context.Context, post *node.Post, count int) (sent, error) {
	f := parts.Manifest{Count: count, Checksum: crc32.ChecksumIEEE(post.Text), Last: strings.Repeat("0", 100)}
	head := *post
	head.Text = fmt.Appendf(nil, "an MQTT payload of %d bytes, which only MQTT clients get whole", len(post.Text))
	head.Headers = append(head.Headers, node.Header{Key: parts.Header, Value: f.String()})
	if err := head.Check(); err != nil { // with room for any ID
		return sent{}, err
	}
	part := node.Post{
		Headers: []node.Header{{Key: headerTopic, Value: post.Topic}},
		Keep:    post.Keep, Transient: post.Transient, TTL: post.TTL, Hidden: true,
	}
	var receipts []node.Receipt
	for i := count - 1; i >= 0; i-- {
		part.Topic = parts.Of(post.Topic) + strconv.Itoa(i)
		part.Text = post.Text[i*parts.Size : min((i+1)*parts.Size, len(post.Text))]
		receipt, err := s.post(ctx, part)
		if err != nil {
			return sent{}, err
		}
		f.Last = receipt.ID()
		receipts = append(receipts, receipt)
	}
	head.Headers[len(head.Headers)-1].Value = f.String()
	receipt, err := s.post(ctx, head)
	return sent{receipt, receipts}, err
}

// deleteParts deletes those from one index to another. What it cannot delete, the sweeper does.
func (s *Server) deleteParts(ctx context.Context, topic string, from, to int) {
	for i := from; i < to; i++ {
		if part, _ := s.value(ctx, parts.Of(topic)+strconv.Itoa(i)); part != nil {
			s.deleteValue(ctx, part)
		}
	}
}

// deleteValue deletes one of the server's own values, unless it has changed. After an error it stays for the next sweep.
func (s *Server) deleteValue(ctx context.Context, m *node.Message) {
	_, _ = s.post(ctx, node.Post{Topic: m.Topic, Keep: true, Hidden: true, Replaces: m.ID()})
}

// payload returns that of a message, or false if parts of it are missing. It waits only for parts that may be on their way:
// not for those of a head that the complete table had when a subscription began, or that was imported.
func (s *Server) payload(ctx context.Context, m *node.Message, atStart bool) ([]byte, bool) {
	f := parts.ManifestIn(m.Headers)
	if f.Count == 0 {
		return m.Text, true
	}
	filter := parts.Of(m.Topic) + "+"
	origin, seq, _ := wire.ParseMessageID(f.Last) // a bad one finds nothing
	imported := !m.Current && m.Origin != origin
	for end := time.Now().Add(partsWithin); ; {
		logged, _ := s.node.Earlier(ctx, &node.Message{Origin: origin, Seq: seq + 1}, filter, f.Count)
		payload, whole := f.Join(byIndex(logged))
		if !whole && m.Kept {
			kept, _ := s.node.Values(ctx, filter) // after an error, they are missing
			payload, whole = f.Join(byIndex(kept))
		}
		if whole || atStart || imported || time.Now().After(end) || !sleep(ctx, partsPoll) {
			return payload, whole
		}
	}
}

func byIndex(list []node.Message) map[int][]byte {
	texts := make(map[int][]byte, len(list))
	for i := range list {
		texts[parts.Index(list[i].Topic)] = list[i].Text
	}
	return texts
}
