package sim

import (
	"errors"
	"fmt"
	"time"

	"hearsay/internal/core/send/outbox"
	"hearsay/lab/sim/internal/oracle"
)

// This file has the senders of the ordinary fault search. Its readers are in users_reading.go.

const (
	// salesTopic is the topic of all events that Users send and read.
	salesTopic = "sales"

	// setAgainAfter is how soon a value is sent again to a peer that is still loading its values.
	setAgainAfter = 250 * time.Millisecond
)

// Users runs the programs of an ordinary site, and reports to package oracle what they are told.
type Users struct {
	// Warnings lists the causes of the warnings of loss that readers got, in order. The cause of a
	// count is "missed".
	Warnings []string

	w         *World
	oracle    oracle.Oracle
	sent      int // The number of texts that were made.
	listeners []*listener
	handlers  []*handler
	group     *oracle.Reader // It is nil until a member is admitted.
}

// NewUsers puts the oracle in the judge's place. It must be called before any host is added.
func (w *World) NewUsers() *Users {
	w.users = &Users{w: w}
	w.KeepRosters()
	return w.users
}

func (u *Users) text(h *Host, size int) []byte {
	u.sent++
	return Text(size, "%d from %s at %v ", u.sent, h.Name, u.w.Now())
}

// Send sends an event at h with the default settings, if the peer runs.
func (u *Users) Send(h *Host, size int) {
	text := u.text(h, size)
	m := u.oracle.Send(fmt.Sprint(h.Number, "/", h.run), string(text))
	receipt, err := h.publisher.send(outbox.Post{Topic: salesTopic, Text: text})
	if err == nil {
		h.publisher.await(receipt, func(err error) { m.Acknowledged = err == nil })
	}
}

// Set sets one of the values of which h is the only writer. A size of 0 deletes the value.
func (u *Users) Set(h *Host, number, size int) {
	post := outbox.Post{Topic: fmt.Sprint(h.Name, "/", number), Keep: true}
	if size > 0 {
		post.Text = u.text(h, size)
	}
	receipt, err := h.publisher.send(post)
	if errors.Is(err, ErrValuesUnknown) {
		h.after(setAgainAfter, func() { u.Set(h, number, size) })
	}
	if err == nil {
		m := u.oracle.Set(post.Topic, string(post.Text))
		h.publisher.await(receipt, func(err error) { m.Acknowledged = err == nil })
	}
}

// Once runs `send --once` on a machine next to h.
func (u *Users) Once(h *Host, wait time.Duration) {
	text := u.text(h, 0)
	m := u.oracle.Send(string(text), string(text))
	h.runSender(&sending{
		Sender: Sender{SendOnly: true, Wait: wait, Text: text},
		topic:  salesTopic,
		closed: func(sent bool) { m.Acknowledged = sent },
	})
}

// Verdict returns what the oracle still misses, or nil. All peers must be running.
func (u *Users) Verdict() *Violation {
	breach := u.oracle.Lost()
	if breach == nil {
		breach = u.oracle.Values(u.tables())
	}
	if breach == nil {
		return nil
	}
	return &Violation{Rule: breach.Rule, What: breach.What}
}

func (u *Users) tables() (tables []map[string]string) {
	for _, h := range u.w.hosts {
		if !h.longRunning() {
			continue
		}
		table := map[string]string{}
		for _, value := range h.Values() {
			table[value.Topic] = string(value.Text)
		}
		tables = append(tables, table)
	}
	return tables
}
