package api

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/peer/node"
)

func TestTheAnswerAndTheStreamNameTheKind(t *testing.T) {
	t.Parallel()
	_, s := serveNode(t, node.Config{Name: "ann", Data: t.TempDir(), TransientTopics: []string{"sensors/#"}})
	c := NewClient(s.Addr())
	all := subscribe(t, c, node.ListenOptions{})
	events := subscribe(t, c, node.ListenOptions{NoTransient: true})
	for _, request := range []struct{ target, body, answer string }{
		{"/publish?transient=true", "1", `"transient":true`},
		{"/publish?topic=sensors/a", "1", `"transient":true`},
		{"/publish?topic=a&transient&keep&ttl=1d", "1", `"transient":true`},
		{"/publish/lines?topic=a&transient=true&ttl=1h", "1", `"transient":true`},
		{"/import?transient=true&ttl=1h", `{"topic":"a","text":"1"}`, `"transient":1`},
		{"/import", `{"topic":"a","text":"1","transient":true,"ttl_ms":3600000}`, `"transient":1`},
	} {
		if code, body := do(t, "POST", s.URL()+request.target, request.body); code != http.StatusOK || !strings.Contains(body, request.answer) {
			t.Fatalf("%s: %d %s", request.target, code, body)
		}
		line := nextLine(t, all)
		expires := strings.Contains(request.target+request.body, "ttl")
		if !line.Transient || (line.TTLMS > 0) != expires || line.Expires.After(time.Now()) != expires || line.StreamMS != 0 {
			t.Errorf("%s arrives as %+v", request.target, line)
		}
	}
	values, err := c.Values(patient(t), "a")
	if err != nil || len(values) != 1 || values[0].TTLMS <= 0 || values[0].TTLMS > (24*time.Hour).Milliseconds() {
		t.Errorf("the values are %+v (%v)", values, err)
	}
	if sent, err := c.Post(patient(t), node.Post{Topic: "sensors/a", Key: "1", Text: []byte("event")}, ""); err != nil || sent.Transient {
		t.Errorf("with a key it is %+v (%v)", sent, err)
	}
	if line := nextLine(t, events); line.Text != "event" || line.Transient {
		t.Errorf("a stream without transient messages has %+v", line)
	}
}

func TestABadKindOrTimeToLiveIsRefusedWithItsLimit(t *testing.T) {
	t.Parallel()
	_, s := serve(t)
	const limits = "limits are 1ms and 366d"
	for _, request := range []struct{ target, body, want string }{
		{"/publish?topic=a&ttl=0s", "x", limits},
		{"/publish?topic=a&ttl=-1s", "x", limits},
		{"/publish/lines?topic=a&ttl=367d", "x", limits},
		{"/import?ttl=0", "", limits},
		{"/import", `{"topic":"a","text":"x","ttl_ms":0}`, limits},
		{"/import", `{"topic":"a","text":"x","ttl_ms":18446744073710552}`, limits},
		{"/import", `{"topic":"a","text":"x","ttl_ms":"1s"}`, "whole number"},
		{"/publish?topic=a&ttl=5", "x", "not a duration"},
		{"/publish?ttl=5s", "x", "needs a topic"},
		{"/publish?topic=a&keep&ttl=5s", "", "a deletion has no time to live"},
		{"/messages?transient=true", "x", "POST /publish"},
	} {
		if code, body := do(t, "POST", s.URL()+request.target, request.body); code != http.StatusBadRequest || !strings.Contains(body, request.want) {
			t.Errorf("%s %s: %d %s", request.target, request.body, code, body)
		}
	}
	c := NewClient(s.Addr())
	send(t, c, node.Post{Key: "known"})
	if _, err := c.Post(patient(t), node.Post{Key: "known", Transient: true}, ""); err == nil || !strings.Contains(err.Error(), "cannot have an id") {
		t.Errorf("with a key: %v", err)
	}
}

func respond(status int, body string) (*http.Response, error) {
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(body))}, nil
}

func TestAnOlderPeerGetsNoEventInPlaceOfATransientMessage(t *testing.T) {
	older := NewClient("127.0.0.1:1").By(transport(func(r *http.Request) (*http.Response, error) {
		if r.URL.Query().Has("transient") {
			return respond(http.StatusBadRequest, fmt.Sprintf(`{"error":"%s has no parameter \"transient\"; it has topic"}`, r.URL.Path))
		}
		return respond(http.StatusOK, "{}")
	}))
	if _, err := older.Post(t.Context(), node.Post{Transient: true}, ""); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("a peer that refuses gives %v", err)
	}

	deaf := NewClient("127.0.0.1:1").By(transport(func(*http.Request) (*http.Response, error) { return respond(http.StatusOK, `{"count":1}`) }))
	_, oneErr := deaf.Post(t.Context(), node.Post{Transient: true}, "")
	_, linesErr := deaf.PostLines(t.Context(), node.Post{Transient: true}, false, "")
	if oneErr == nil || linesErr == nil {
		t.Errorf("a peer that ignores the parameter gives %v and %v", oneErr, linesErr)
	}
}

func TestTheTimeInABufferCountsAgainstTheTimeToLive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewClient("127.0.0.1:1").By(transport(func(*http.Request) (*http.Response, error) {
			return respond(http.StatusOK, `{"id":"a","ttl_ms":5000,"stream_ms":1000}`+"\n"+`{"id":"b","ttl_ms":5000,"stream_ms":1000}`+"\n")
		}))
		feed := subscribe(t, c, node.ListenOptions{})
		time.Sleep(3 * time.Second)
		if line := nextLine(t, feed); line.TTLMS != 3000 {
			t.Errorf("after two seconds in the buffer, %d ms are left", line.TTLMS)
		}
		time.Sleep(4 * time.Second)
		if line := nextLine(t, feed); time.Until(line.Expires) != -time.Second {
			t.Errorf("after six seconds it expires in %v", time.Until(line.Expires))
		}
	})
}
