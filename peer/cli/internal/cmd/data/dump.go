package data

import (
	"bufio"
	"cmp"
	"fmt"
	"time"

	"hearsay/internal/core/segment"
	"hearsay/internal/core/wire"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/display"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/internal/shell/disk"
	"hearsay/peer/node"
)

// dataDumpCmd prints the messages of a data folder.
type dataDumpCmd struct {
	dataFolder
	JSON  bool    `name:"json" help:"Print the messages as JSON lines."`
	Since *string `env:"-" help:"Begin at this time, such as 1h, 14:30 or '2026-03-01 14:30'." placeholder:"TIME"`
	Until *string `env:"-" help:"End at this time." placeholder:"TIME"`
}

// dumpedMessage is a line of `peer data dump --json`.
type dumpedMessage struct {
	api.Message
	Key    string `json:"key,omitempty"`     // the sender's --id
	CopyOf string `json:"copy_of,omitempty"` // if the message republishes a kept value, the ID of the message that first set it
}

func (c *dataDumpCmd) Run(s *iostreams.Streams) error {
	times, err := cmdflag.ParseWindow(c.Since, c.Until)
	if err != nil {
		return err
	}
	if text := times.String(); text != "" {
		s.Sayf("reading %s", text)
	}
	content, err := c.read(disk.Read(c.Dir).Sub(segment.IndexFolder))
	if err != nil {
		return err
	}
	out := bufio.NewWriter(s.Out)
	enc := api.NewEncoder(out)
	for r := range content.messages(times.Nanos()) {
		m, key, copyOf := unpackRecord(r)
		if c.JSON {
			err = enc.Encode(dumpedMessage{exported(&m), cmp.Or(key, r.Key), copyOf})
		} else {
			_, err = out.Write(appendDumped(out.AvailableBuffer(), &m))
		}
		if err != nil {
			break
		}
	}
	if err == nil {
		err = out.Flush()
	}
	if err != nil {
		return fmt.Errorf("standard output: %w", err)
	}
	content.end()
	return content.damage()
}

// exported returns the JSON form of m. A dump cannot know how much of a time to live is left, so it
// has the whole time, and the end from which an import calculates the rest.
func exported(m *node.Message) api.Message {
	line := api.ToMessage(m)
	if deletes := m.Kept && len(m.Text) == 0; m.TTL > 0 && !deletes {
		line.TTLMS = m.TTL.Milliseconds()
		line.ExpiresAt = m.Published.Add(m.TTL).UTC().Format(time.RFC3339Nano)
	}
	return line
}

// unpackRecord converts a record on disk to the message that subscribers get. It also returns the
// message's idempotency key. If the message only republishes a kept value, copyOf is the ID of the
// message that first set that value.
func unpackRecord(r *segment.Record) (m node.Message, key, copyOf string) {
	m = node.Message{Origin: r.Origin, Seq: r.Seq, Name: r.Name, Published: r.Published, Late: r.Late, Context: r.Context, Text: r.Body}
	size := wire.NewSealer(r.Origin).HeadLen(r.Body, r.Seq)
	head, ok := wire.ParseHead(r.Body[:size])
	if !ok {
		return m, "", ""
	}
	m.Text = r.Body[size:]
	m.Topic = head.Topic
	m.Headers = head.Headers
	m.Kept = head.Version > 0
	m.TTL = head.TTL
	m.Copy = head.Of.Seq > 0
	if m.Copy {
		copyOf = wire.MessageID(head.Of.Origin, head.Of.Seq)
	}
	return m, wire.KeyText(head.Key), copyOf
}

// appendDumped appends one line of `data dump`: the message's time, ID and kind, followed by the
// message as a running peer prints it.
func appendDumped(b []byte, m *node.Message) []byte {
	kind := "message"
	switch {
	case m.Copy:
		kind = "copy"
	case m.Kept && len(m.Text) == 0:
		kind = "deletion"
	case m.Kept:
		kind = "value"
	}
	b = m.Published.UTC().AppendFormat(b, "2006-01-02T15:04:05.000Z")
	return display.AppendLine(fmt.Appendf(b, " %s %s ", m.ID(), kind), m)
}
