package journaltest

import (
	"fmt"
	"time"

	"hearsay/peer/wire"
)

// Publisher is an origin with all that it has published, whether or not a log has it.
type Publisher struct {
	ID       wire.Origin
	Name     string
	Own      bool      // it is the peer of the log
	Messages []Message // message 1 is the first
}

// Message is a message as it was published.
type Message struct {
	Published time.Time
	Head      wire.Head // zero for a plain message
	Text      string    // names the message
	Context   wire.Context
	Late      bool // a log takes it as one that had expired when it came
}

// NewPublisher returns the publisher with a number.
func NewPublisher(number int) *Publisher {
	return &Publisher{ID: wire.NewOrigin(wire.ID(fmt.Sprintf("%032x", number+1)), 1), Name: fmt.Sprint("p", number)}
}

// Publish adds a message, gives it a text, and returns its number.
func (p *Publisher) Publish(m Message) uint64 {
	m.Text = fmt.Sprint(p.Name, "#", p.Last()+1, m.Text)
	p.Messages = append(p.Messages, m)
	return p.Last()
}

// Last is the number of the last message.
func (p *Publisher) Last() uint64 { return uint64(len(p.Messages)) }

// Message returns the one with a number.
func (p *Publisher) Message(seq uint64) *Message { return &p.Messages[seq-1] }

// body is a message as a frame carries it.
func (p *Publisher) body(seq uint64) []byte {
	m := p.Message(seq)
	if m.Head.Topic == "" {
		return []byte(m.Text)
	}
	body := append(wire.AppendHead(nil, &m.Head), m.Text...)
	wire.NewSealer(p.ID).Seal(body, seq)
	return body
}
