package consumer

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/bookmark"
	"hearsay/peer/node"
)

// table is a peer without versions, whose stream has the updates of a table of values.
type table struct {
	values   map[string]api.Message
	stream   bytes.Buffer
	requests []string // the query of each request for values
}

func (p *table) set(topic, text string) {
	if p.values == nil {
		p.values = map[string]api.Message{}
	}
	p.values[topic] = api.Message{ID: text, Topic: topic, Text: text, Kept: true}
	p.stream.WriteString(value(text, topic, text))
}

func (p *table) locate() (*api.Client, error) { return api.NewClient("127.0.0.1:1").By(p), nil }

func (p *table) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path != "/values" {
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(&p.stream)}, nil
	}
	p.requests = append(p.requests, r.URL.RawQuery)
	topics := r.URL.Query()["topic"]
	if len(topics) > node.MaxFilters {
		return &http.Response{StatusCode: http.StatusBadRequest, Body: http.NoBody}, nil
	}
	var list []api.Message
	for _, topic := range topics {
		list = append(list, p.values[topic])
	}
	body, err := json.Marshal(list)
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(bytes.NewReader(body))}, err
}

// readLatest returns the first count texts that --latest prints. It calls printing before it prints each.
func readLatest(t *testing.T, peer *table, count int, printing func(text string)) []string {
	t.Helper()
	var out bytes.Buffer
	format := func(lines *bytes.Buffer, m *api.Message) {
		printing(m.Text)
		lines.WriteString(m.Text + " ")
	}
	synctest.Test(t, func(t *testing.T) {
		c, err := New(Config{Locate: peer.locate, Latest: true, Count: count, Store: bookmark.None(&out), Format: format, Log: slog.New(slog.DiscardHandler)})
		must(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		must(t, c.Run(ctx))
	})
	return strings.Fields(out.String())
}

func TestLatestChecksABurstWithFewRequests(t *testing.T) {
	const topics = 200
	for _, prefix := range []string{"short", strings.Repeat("ü", 100)} {
		peer := new(table)
		for _, age := range []string{"old", "new"} {
			for i := range topics {
				peer.set(fmt.Sprint(prefix, "/", i), fmt.Sprint(age, i))
			}
		}
		for i, text := range readLatest(t, peer, topics, func(string) {}) {
			if want := fmt.Sprint("new", i); text != want {
				t.Fatalf("line %d is %q, want %q", i, text, want)
			}
		}
		if len(peer.requests) > 2*topics/8 {
			t.Errorf("%d updates needed %d requests", 2*topics, len(peer.requests))
		}
		for _, query := range peer.requests {
			if len(query) > 7000 {
				t.Fatalf("a query has %d bytes, which a proxy may refuse", len(query))
			}
		}
	}
}

func TestLatestDoesNotJudgeAnUpdateByAnAnswerFromBeforeItsArrival(t *testing.T) {
	peer := new(table)
	peer.set("a", "first")
	got := readLatest(t, peer, 2, func(text string) {
		if text == "first" {
			peer.set("a", "second")
		}
	})
	if strings.Join(got, " ") != "first second" {
		t.Errorf("printed %q, want both updates", got)
	}
}

func TestLatestAsksAgainAfterAWaitForItsOutput(t *testing.T) {
	peer := new(table)
	peer.set("a", "slow")
	peer.set("b", "old")
	got := readLatest(t, peer, 2, func(text string) {
		if text == "slow" {
			time.Sleep(time.Second)
			peer.set("b", "new")
		}
	})
	if strings.Join(got, " ") != "slow new" {
		t.Errorf("printed %q, want no replaced value", got)
	}
}
