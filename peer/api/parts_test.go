package api

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"hearsay/peer/internal/format/parts"
	"hearsay/peer/node"
)

func TestAPartThatHasExpiredIsNotServed(t *testing.T) {
	t.Parallel()
	_, s := serve(t)
	client := NewClient(s.Addr())
	const brief = 20 * time.Millisecond
	_, err := client.Post(patient(t), node.Post{Topic: parts.Of("picture") + "0", Text: []byte("a"), TTL: time.Hour}, "")
	must(t, err)
	last, err := client.Post(patient(t), node.Post{Topic: parts.Of("picture") + "1", Text: []byte("b"), TTL: brief}, "")
	must(t, err)
	time.Sleep(2 * brief)
	code, body := do(t, http.MethodGet, s.URL()+"/parts?topic=picture&last="+url.QueryEscape(last.ID), "")
	if code != http.StatusOK || !strings.Contains(body, `"index":0`) || strings.Contains(body, `"index":1`) {
		t.Errorf("the peer answers %d: %s", code, body)
	}
}
