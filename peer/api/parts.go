package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/format/deadletter"
	"hearsay/peer/internal/format/parts"
	"hearsay/peer/node"
)

// partsPage is how many parts one response has at most. It bounds the memory of a request at about 240 KiB of payload.
const partsPage = 4

// ErrPartsMissing is wrapped in the error of [Client.WholePayload] if the peer lacks parts of the payload.
var ErrPartsMissing = errors.New("parts of it are missing or being replaced")

// payloadPart is an entry of the response to GET /parts.
type payloadPart struct {
	Index int    `json:"index"`
	Seq   uint64 `json:"seq"`
	Bytes []byte `json:"base64"`
}

// parts serves GET /parts: the latest parts of a topic's large payloads in the log, up to a message.
func (s *Server) parts(w http.ResponseWriter, r *http.Request) {
	query, err := strictQuery(r)
	origin, seq, idErr := wire.ParseMessageID(query.Get("last"))
	if idErr != nil {
		idErr = errors.New("last must be a message ID, as at the end of the header " + parts.Header)
	}
	if err := cmp.Or(err, idErr, wire.CheckTopic(query.Get("topic"))); err != nil {
		fail(w, http.StatusBadRequest, err.Error())
		return
	}
	after := &node.Message{Origin: origin, Seq: seq + 1}
	list, err := s.node.Earlier(r.Context(), after, parts.Of(query.Get("topic"))+"+", partsPage)
	if err != nil {
		fail(w, http.StatusServiceUnavailable, err.Error())
		return
	}
	list = slices.DeleteFunc(list, func(part node.Message) bool { return s.node.TimeLeft(&part) <= 0 })
	page := make([]payloadPart, len(list))
	for i := range list {
		page[i] = payloadPart{Index: parts.Index(list[i].Topic), Seq: list[i].Seq, Bytes: list[i].Text}
	}
	answer(w, http.StatusOK, page)
}

// WholePayload returns the payload of m. An MQTT payload of over 64 KiB is stored in parts, and its
// message has only a placeholder, so WholePayload fetches and verifies those parts.
func (c *Client) WholePayload(ctx context.Context, m *Message) ([]byte, error) {
	headers := m.AllHeaders()
	manifest := parts.ManifestIn(headers)
	if manifest.Count == 0 {
		return m.Payload(), nil
	}
	// A dead letter has the parts of its original message, unless the letter itself was split.
	at := slices.IndexFunc(headers, func(h node.Header) bool { return h.Key == parts.Header })
	topic := cmp.Or(values.Header(headers[at:], deadletter.HeaderTopic), m.Topic)
	sources := []func(context.Context, string, parts.Manifest) (map[int][]byte, error){c.keptParts, c.loggedParts}
	if !m.Kept {
		slices.Reverse(sources) // It may be the dead letter of a value.
	}
	for _, source := range sources {
		found, err := source(ctx, topic, manifest)
		if err != nil {
			return nil, err
		}
		if payload, whole := manifest.Join(found); whole {
			return payload, nil
		}
	}
	return nil, fmt.Errorf("%q has a large MQTT payload, and %w: try again, or publish it again", m.Topic, ErrPartsMissing)
}

// keptParts returns the parts of a topic's current value, by index.
func (c *Client) keptParts(ctx context.Context, topic string, _ parts.Manifest) (map[int][]byte, error) {
	kept, err := c.Values(ctx, parts.Of(topic)+"+")
	found := map[int][]byte{}
	for i := range kept {
		found[parts.Index(kept[i].Topic)] = kept[i].Payload()
	}
	return found, err
}

// loggedParts returns the parts that the peer's log has, by index. It reads them from the last to the first.
func (c *Client) loggedParts(ctx context.Context, topic string, manifest parts.Manifest) (map[int][]byte, error) {
	found := map[int][]byte{}
	origin, seq, invalid := wire.ParseMessageID(manifest.Last)
	for next := manifest.Count - 1; next >= 0 && invalid == nil && topic != ""; {
		query := url.Values{"topic": {topic}, "last": {wire.MessageID(origin, seq)}}
		body, err := c.do(ctx, http.MethodGet, "/parts?"+encodeQuery(query), nil, nil)
		if err != nil {
			return nil, err
		}
		var page []payloadPart
		if err := json.Unmarshal(body, &page); err != nil || len(page) == 0 {
			return found, err
		}
		for _, part := range slices.Backward(page) {
			if part.Index != next {
				return found, nil // The part belongs to an earlier payload.
			}
			found[next] = part.Bytes
			seq = part.Seq - 1
			next--
		}
	}
	return found, nil
}
