package mqtt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/mqtt/dating"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/format/deadletter"
	"hearsay/peer/internal/format/parts"
	"hearsay/peer/node"
)

// A payload that does not fit one message goes in parts: see package parts. Those of a retained payload are kept values too.

const (
	// partsWithin is how long a delivery waits for parts that have not reached this peer yet. Then the message counts as missed.
	partsWithin = 5 * time.Second
	partsPoll   = 50 * time.Millisecond
)

// A count that the format does not allow would be negative here.
const _ = uint(parts.MaxCount - (maxPayload+packetRoom)/parts.Size - 1)

// sent is the receipts of one payload.
type sent struct {
	head  node.Receipt // of the message on its topic
	parts []node.Receipt
}

// appendTo appends those that need copies.
func (s *sent) appendTo(list []node.Receipt) []node.Receipt {
	if s.head.Seq == 0 || s.head.Transient {
		return list
	}
	return append(append(list, s.parts...), s.head)
}

// send publishes a message of any size. The retention is nil unless it is retained.
func (s *gate) send(ctx context.Context, w write, r *retention) (sent, error) {
	if receipt, err := s.post(ctx, w); !errors.Is(err, node.ErrTooLong) {
		return sent{head: receipt}, err
	}
	// One at a time, so that the parts of two payloads do not mix.
	if err := acquire(ctx, s.partsLock); err != nil {
		return sent{}, err
	}
	defer func() { <-s.partsLock }()
	count := partCount(w.Text)
	if r != nil {
		r.parts = count
	}
	whole, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	// A client that leaves must not leave half a payload.
	defer context.AfterFunc(ctx, func() { time.AfterFunc(finishWithin, cancel) })()
	return s.sendParts(whole, w, count)
}

func (s *gate) sendParts(ctx context.Context, w write, count int) (sent, error) {
	head := w
	head.Post = headOf(w.Post, parts.Manifest{Count: count, Last: strings.Repeat("0", 100)})
	if err := head.Check(); err != nil { // with room for any ID
		return sent{}, err
	}
	manifest, receipts, err := s.postParts(ctx, w)
	if err != nil {
		return sent{}, err
	}
	head.Post = headOf(w.Post, manifest)
	receipt, err := s.post(ctx, head)
	return sent{receipt, receipts}, err
}

func partCount(payload []byte) int { return (len(payload) + parts.Size - 1) / parts.Size }

// headOf returns the message that stands for a payload in parts.
func headOf(post node.Post, f parts.Manifest) node.Post {
	post.Text = fmt.Appendf(nil, "an MQTT payload of %d bytes, which only MQTT clients and `get --raw` get whole", len(post.Text))
	post.Headers = append(slices.Clip(post.Headers), node.Header{Key: parts.Header, Value: f.String()})
	return post
}

// postParts publishes the parts of a payload, without their head. The caller holds s.parting.
func (s *gate) postParts(ctx context.Context, w write) (f parts.Manifest, receipts []node.Receipt, _ error) {
	f = parts.Manifest{Count: partCount(w.Text), Checksum: crc32.ChecksumIEEE(w.Text)}
	for i, topic := range partTopics(w.Topic, 0, f.Count) {
		receipt, err := s.post(ctx, partOf(&w, topic, w.Text[i*parts.Size:min((i+1)*parts.Size, len(w.Text))]))
		if err != nil {
			return f, nil, err
		}
		f.Last = receipt.ID()
		receipts = append(receipts, receipt)
	}
	return f, receipts, nil
}

// partTopics are those of a topic's parts, from one index to another.
func partTopics(topic string, from, to int) (list []string) {
	for i := from; i < to; i++ {
		list = append(list, parts.Of(topic)+strconv.Itoa(i))
	}
	return list
}

func partOf(w *write, topic string, text []byte) write {
	part := node.Post{Topic: topic, Text: text, Keep: w.Keep, Transient: w.Transient, TTL: w.TTL, Hidden: true}
	addHeader(&part, headerTopic, w.Topic)
	if values.Header(w.Headers, values.WriterHeader) != "" {
		addHeader(&part, values.WriterHeader, dating.Blank)
	}
	return write{Post: part, date: w.date}
}

// payload returns that of a message, or false if parts of it are missing. It waits only for parts that may be on their way:
// not for those of a head that the complete table had when a subscription began, or that was imported.
func (s *gate) payload(ctx context.Context, m *node.Message, atStart bool) ([]byte, bool) {
	f := parts.ManifestIn(m.Headers)
	if f.Count == 0 {
		return m.Text, true
	}
	filter := parts.Of(partsOwner(m)) + "+"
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

// partsOwner is the topic under whose hash a head's parts are stored. A dead letter shares the parts of its event, and so
// has a manifest before its own headers. A letter that was split again, as at another site, has its manifest after them.
func partsOwner(m *node.Message) string {
	if !strings.HasPrefix(m.Topic, letterTopics) && !strings.HasPrefix(m.Topic, shareLetterTopics) {
		return m.Topic
	}
	i := slices.IndexFunc(m.Headers, func(h node.Header) bool { return h.Key == parts.Header })
	return cmp.Or(values.Header(m.Headers[i:], deadletter.HeaderTopic), m.Topic)
}

func byIndex(list []node.Message) map[int][]byte {
	texts := make(map[int][]byte, len(list))
	for i := range list {
		texts[parts.Index(list[i].Topic)] = list[i].Text
	}
	return texts
}
