package journaltest

import (
	"fmt"
	"time"

	"hearsay/internal/core/wire"
)

// Publisher is a simulated origin. It has all messages that it has published, whether or not a log has received them.
type Publisher struct {
	ID       wire.Origin
	Name     string
	Own      bool      // the publisher is the peer that owns the log
	Messages []Message // Messages[0] has sequence number 1
}

// Message is a message as it was published.
type Message struct {
	Published time.Time
	Head      wire.Head // zero for a message without a topic
	Text      string    // the payload; Publish makes it unique
	Context   wire.Context
	Expired   bool // the log treats the message as having expired before it arrived
}

// NewPublisher returns a publisher whose ID and name are derived from number.
func NewPublisher(number int) *Publisher {
	return &Publisher{ID: wire.NewOrigin(wire.ID(fmt.Sprintf("%032x", number+1)), 1), Name: fmt.Sprint("p", number)}
}

// Publish appends m, and returns its sequence number. It prefixes m.Text with the publisher's name and that number.
func (p *Publisher) Publish(m Message) uint64 {
	m.Text = fmt.Sprint(p.Name, "#", p.Last()+1, m.Text)
	p.Messages = append(p.Messages, m)
	return p.Last()
}

// Last returns the sequence number of the last message.
func (p *Publisher) Last() uint64 { return uint64(len(p.Messages)) }

// Message returns the message with sequence number seq.
func (p *Publisher) Message(seq uint64) *Message { return &p.Messages[seq-1] }

// body returns the body of message seq, as encoded in a frame.
func (p *Publisher) body(seq uint64) []byte {
	m := p.Message(seq)
	if m.Head.Topic == "" {
		return []byte(m.Text)
	}
	body := append(wire.AppendHead(nil, &m.Head), m.Text...)
	wire.NewSealer(p.ID).Seal(body, seq)
	return body
}
