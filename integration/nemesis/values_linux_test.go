package nemesis_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"
)

const (
	valueFilter = "values/#"
	onceTopic   = "values/once"
	// topicEvery is how often the writers of values turn to a new topic. They compete for the last two, and then leave them alone.
	// So the end shows what has won during each fault.
	topicEvery = 3 * time.Second
	// One write in deleteEvery deletes its value.
	deleteEvery = 4
)

// newValueWriter returns a writer that sets and deletes values.
func newValueWriter(p *peer, random *rand.Rand) *writer {
	return &writer{peer: p, shape: func(w *write) {
		w.Text = "value-" + w.Text
		w.Topic = fmt.Sprint("values/", int(w.Begun/topicEvery)+random.IntN(2))
		w.Deletes = random.IntN(deleteEvery) == 0
	}}
}

// newMirror follows all values, and appends them to one file.
func newMirror(w *workspace) *listener {
	return &listener{workspace: w, promise: reading{Reader: "mirror", Mirrors: true}, flags: []string{"--json", "--current", "--topic", valueFilter}}
}

// setOnce has the first peer set the value of onceTopic.
func (c *cluster) setOnce() {
	c.t.Helper()
	w := &writer{peer: c.peers[0], shape: func(w *write) {
		w.Text = "value-once"
		w.Topic = onceTopic
	}}
	c.valueWriters = append(c.valueWriters, w)
	ctx, cancel := context.WithTimeout(c.t.Context(), patience)
	defer cancel()
	w.writeNext(ctx)
	c.must(ctx.Err())
}

// addValues adds the writes of values to a history, and what each peer answers now.
func (c *cluster) addValues(h *history) {
	for _, w := range c.valueWriters {
		h.ValueWrites = append(h.ValueWrites, w.history()...)
	}
	if len(h.ValueWrites) == 0 {
		return
	}
	for _, p := range c.peers {
		h.Tables = append(h.Tables, p.table())
	}
}

func (p *peer) table() table {
	t := table{Holder: "peer " + p.name}
	impatient := http.Client{Transport: client.Transport, Timeout: statusTimeout}
	response, err := impatient.Get(p.url("/values"))
	if err != nil {
		return t
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		_ = p.refusal(response) // the checker reports a table that is missing
		return t
	}
	var got []delivery
	if json.NewDecoder(response.Body).Decode(&got) != nil {
		return t
	}
	return reading{Reader: t.Holder, Got: got}.table()
}
