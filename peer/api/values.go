package api

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"
)

// values serves GET /values: a JSON list with one value on each line.
func (s *Server) values(w http.ResponseWriter, r *http.Request) {
	_, queryErr := strictQuery(r)
	filters, filterErr := filtersOf(r)
	if err := cmp.Or(queryErr, filterErr); err != nil {
		fail(w, http.StatusBadRequest, err.Error())
		return
	}
	rc := http.NewResponseController(w)
	_ = rc.SetReadDeadline(time.Time{}) // a new node first waits for the values of the mesh
	list, err := s.node.Values(r.Context(), filters...)
	if err != nil {
		fail(w, statusOf(err), err.Error())
		return
	}
	_ = rc.SetWriteDeadline(time.Now().Add(time.Minute)) // a client that does not read must not hold the list for ever
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Type", "application/json")
	enc := NewEncoder(w)
	// After a write that fails, Encode fails too.
	_, _ = io.WriteString(w, "[")
	for i := range list {
		if i > 0 {
			_, _ = io.WriteString(w, ",")
		}
		if enc.Encode(ToMessage(&list[i])) != nil {
			return
		}
	}
	_, _ = io.WriteString(w, "]\n")
}

// Values returns the kept values that match one of the filters, or all without a filter, sorted by topic.
func (c *Client) Values(ctx context.Context, filters ...string) ([]Message, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*callFor)
	defer cancel()
	resp, err := c.get(ctx, "/values", url.Values{"topic": filters})
	if err != nil {
		return nil, c.needsTopics(err)
	}
	defer func() { _ = resp.Body.Close() }()
	var list []Message
	if err := json.NewDecoder(resp.Body).Decode(&list); err != nil {
		return nil, fmt.Errorf("the values of the peer at %s: %w", c.where(), err)
	}
	return list, nil
}
