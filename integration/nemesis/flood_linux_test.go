package nemesis_test

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"slices"
)

// importMessages are sent in one request, and share its syncs.
const importMessages = 32

// flood has a peer publish more than memory holds, and returns when all of it is acknowledged.
func (c *cluster) flood(p *peer) {
	c.t.Helper()
	name := floodWriter(p.name)
	for batch := range slices.Chunk(make([]write, floodMessages), importMessages) {
		for i := range batch {
			text := fmt.Sprint(name, "-", len(c.floods)+i)
			batch[i] = write{Writer: name, Machine: p.machine, Text: text, Padded: true, Begun: c.now()}
		}
		c.await("peer "+p.machine+" acknowledges a part of a flood", func() bool { return p.importWrites(batch) == nil })
		for _, w := range batch {
			w.Acknowledged = c.now()
			c.floods = append(c.floods, w)
		}
	}
}

// importWrites makes one request. Each line has a key, so it can be repeated.
func (p *peer) importWrites(writes []write) error {
	var lines bytes.Buffer
	for _, w := range writes {
		fmt.Fprintf(&lines, `{"topic":%q,"idempotency_key":%q,"text":"%s%s"}`+"\n", topicOf(w.Writer), w.Text, w.Text, padding)
	}
	ctx, cancel := context.WithTimeout(p.t.Context(), patience)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, p.url("/import"), &lines)
	p.must(err)
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return p.refusal(response)
	}
	return nil
}
