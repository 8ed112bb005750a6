package consumer

import (
	"errors"
	"log/slog"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

func request() api.Message {
	headers := []node.Header{{Key: node.ReplyTo, Value: "$hearsay/reply/x"}}
	return api.ToMessage(&node.Message{Origin: "abcdefgh", Topic: "t", Headers: headers, Transient: true})
}

func TestADeadLetterKeepsTheKindAndTheDeadline(t *testing.T) {
	for name, test := range map[string]struct {
		m    api.Message
		left time.Duration // zero is no time to live
		want string        // transient,ttl of each letter
	}{
		"an event":            {want: ","},
		"a transient message": {m: api.Message{Transient: true}, want: "true,"},
		"a time to live":      {m: api.Message{TTLMS: 9000}, left: 5 * time.Second, want: ",5s"},
		"an expired message":  {m: api.Message{TTLMS: 9000}, left: -time.Second},
		"a request":           {m: request(), left: time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				peer := &script{feeds: []string{`{"transient":true}`}}
				log := slog.New(slog.DiscardHandler)
				h := handler{command: &Command{DeadLetter: "dead"}, conn: &api.Reconnector{Locate: peer.locate, Log: log}, attempts: &attempts{}}
				if test.left != 0 {
					h.expiry.at = time.Now().Add(test.left)
				}
				must(t, h.giveUp(t.Context(), &test.m, errors.New("failed"), log))
				var got string
				for _, text := range peer.queries {
					query, err := url.ParseQuery(text)
					must(t, err)
					got += query.Get("transient") + "," + query.Get("ttl")
				}
				if got != test.want {
					t.Errorf("it publishes %q, want %q", peer.queries, test.want)
				}
			})
		})
	}
}

func TestARequestWithoutReplyGetsOneHint(t *testing.T) {
	for reply, want := range map[bool]int{false: 1, true: 0} {
		var log strings.Builder
		h := handler{command: &Command{Reply: reply}}
		m := request()
		for range 2 {
			h.hintAtReply(&m, slog.New(slog.NewTextHandler(&log, nil)))
		}
		if strings.Count(log.String(), "add --reply") != want {
			t.Errorf("with reply=%v it logs %q", reply, &log)
		}
	}
}
