// Package oracle checks hearsay's promise: with a data folder on every peer, no acknowledged
// message is lost to a crash, a partition or a power cut.
//
// The oracle sees only what senders and readers were told, in the order in which they were told.
// It knows nothing about peers or faults, and it has no exceptions. A warning of loss excuses
// nothing. A message is identified by its text, which must be unique.
package oracle

import (
	"fmt"
	"slices"
)

// Breach describes how the promise was broken.
type Breach struct {
	Rule string
	What string
}

// Oracle records one run. The zero value is ready for use.
type Oracle struct {
	events  []*Message // The events, in the order in which their sending began.
	byText  map[string]*Message
	topics  []*topic
	readers []*Reader
}

// Message is an event or a value whose sending has begun.
type Message struct {
	Acknowledged bool // The sender was told of success.

	text  string
	run   string // The run of the publisher, from one start to the following end.
	index int    // The message's place in Oracle.events.
}

// topic holds the values that a topic's only writer has sent, in order.
type topic struct {
	name   string
	writes []*Message
}

// Reader is a reader that stores its position with each message, or a whole consumer group.
type Reader struct {
	oracle  *Oracle
	name    string
	isGroup bool
	from    int // The index of the first event whose sending began after the subscription.
	got     map[*Message]bool
	last    map[string]*Message // The last message from each run of a publisher.
}

// Send records that the sending of an event begins.
func (o *Oracle) Send(run, text string) *Message {
	if o.byText == nil {
		o.byText = map[string]*Message{}
	}
	m := &Message{text: text, run: run, index: len(o.events)}
	o.events = append(o.events, m)
	o.byText[text] = m
	return m
}

// Set records that a topic's only writer begins to send a value. An empty text deletes the value.
func (o *Oracle) Set(name, text string) *Message {
	i := slices.IndexFunc(o.topics, func(t *topic) bool { return t.name == name })
	if i < 0 {
		i = len(o.topics)
		o.topics = append(o.topics, &topic{name: name})
	}
	m := &Message{text: text}
	o.topics[i].writes = append(o.topics[i].writes, m)
	return m
}

// Subscribe records that the first subscription of a reader or a group has succeeded.
func (o *Oracle) Subscribe(name string, isGroup bool) *Reader {
	r := &Reader{
		oracle: o, name: name, isGroup: isGroup, from: len(o.events),
		got: map[*Message]bool{}, last: map[string]*Message{},
	}
	o.readers = append(o.readers, r)
	return r
}

// Get records a delivery. A reader must get each message at most once, and in the order of its
// publisher's run. A group may get a message again.
func (r *Reader) Get(text string) *Breach {
	m := r.oracle.byText[text]
	if m == nil {
		return &Breach{"unexpected", fmt.Sprintf("%s gets %.40q, which no sender has sent", r.name, text)}
	}
	last := r.last[m.run]
	switch {
	case r.isGroup:
	case r.got[m]:
		return &Breach{"twice", fmt.Sprintf("%s gets %.40q twice", r.name, text)}
	case last != nil && last.index > m.index:
		return &Breach{"order", fmt.Sprintf("%s gets %.40q after %.40q", r.name, text, last.text)}
	}
	r.got[m] = true
	r.last[m.run] = m
	return nil
}

// Lost checks that each reader and group has every acknowledged event whose sending began after its
// first subscription.
func (o *Oracle) Lost() *Breach {
	for _, r := range o.readers {
		for _, m := range o.events[r.from:] {
			if !m.Acknowledged || r.got[m] {
				continue
			}
			rule := "lost"
			if r.isGroup {
				rule = "undone"
			}
			return &Breach{rule, fmt.Sprintf("%s lacks the acknowledged message %.40q", r.name, m.text)}
		}
	}
	return nil
}

// Values checks the final values. Each table maps the topics of one peer to their texts. All peers
// must have the same value: the last acknowledged one, or a later one.
func (o *Oracle) Values(tables []map[string]string) *Breach {
	for _, t := range o.topics {
		value := tables[0][t.name]
		for _, table := range tables {
			if table[t.name] != value {
				return &Breach{"disagree", fmt.Sprintf("%s is %.40q at one peer, and %.40q at another", t.name, value, table[t.name])}
			}
		}
		allowed := []string{""}
		for _, m := range t.writes {
			if m.Acknowledged {
				allowed = nil
			}
			allowed = append(allowed, m.text)
		}
		if !slices.Contains(allowed, value) {
			return &Breach{"reverted", fmt.Sprintf("%s is %.40q, although %.40q was acknowledged", t.name, value, allowed[0])}
		}
	}
	return nil
}
