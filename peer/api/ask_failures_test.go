package api

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/testkit"
	"hearsay/peer/node"
)

// serveFailing starts a peer whose responder reports a consumer group's failure for each request, and then replies on the topic "mixed".
func serveFailing(t *testing.T) *Server {
	n, s := serve(t)
	requests, err := n.Listen(node.ListenOptions{Topics: []string{"mixed", "failing"}, Own: true})
	must(t, err)
	go func() {
		for request := range requests.All(t.Context()) {
			group := []node.Header{{Key: "consumer-group", Value: "doors"}}
			_, _ = n.Send(t.Context(), node.Post{Topic: node.ReplyTopic(request.Headers) + "/failed", Text: []byte("jammed"), Headers: group, Transient: true})
			if request.Topic == "mixed" {
				_, _ = n.Reply(t.Context(), &request, node.Post{Text: []byte("open")})
			}
		}
	}()
	return s
}

func TestAClientGetsFailuresApartFromReplies(t *testing.T) {
	t.Parallel()
	client := NewClient(serveFailing(t).Addr())
	const short = 300 * time.Millisecond
	for _, c := range []struct {
		topic   string
		options AskOptions
		want    []string
	}{
		{"mixed", AskOptions{All: true, Timeout: short}, []string{"open", "failed"}},
		{"mixed", AskOptions{All: true, Timeout: short, Failures: true}, []string{"jammed", "open", "failed"}},
		{"failing", AskOptions{Timeout: node.MaxAskFor}, []string{"504"}},
	} {
		var got []string
		if !testkit.Poll(20*time.Second, func() bool {
			got = nil
			for m, err := range client.Ask(t.Context(), node.Post{Topic: c.topic}, c.options) {
				got = append(got, describeAnswer(&m, err))
			}
			return slices.Equal(got, c.want)
		}) {
			t.Errorf("%s with %+v yields %q, want %q", c.topic, c.options, got, c.want)
		}
	}
}

func describeAnswer(m *Message, err error) string {
	_, failed := errors.AsType[*node.FailureError](err)
	if failure, ok := errors.AsType[*node.Failure](err); ok {
		return failure.Reason
	}
	if refusal, ok := errors.AsType[*Refusal](err); ok && failed && refusal.Status == http.StatusGatewayTimeout {
		return "504"
	}
	switch {
	case failed:
		return "failed"
	case err != nil:
		return err.Error()
	}
	return m.Text
}

func TestOnlyAProgramThatWantsFailuresGetsTheirLines(t *testing.T) {
	t.Parallel()
	s := serveFailing(t)
	for query, want := range map[string]struct {
		status, lines int
		trailer       bool
	}{
		"topic=mixed&all&timeout=300ms":          {200, 1, true},
		"topic=mixed&all&timeout=300ms&failures": {200, 3, false},
		"topic=failing&timeout=30s":              {504, 1, false},
		"topic=failing&timeout=30s&failures":     {200, 2, false},
	} {
		testkit.Eventually(t, 20*time.Second, query+" has its status, lines and trailer", func() bool {
			resp, err := http.Post(s.URL()+"/ask?"+query, "text/plain", nil)
			must(t, err)
			body, err := io.ReadAll(resp.Body)
			must(t, errors.Join(err, resp.Body.Close()))
			named := strings.Contains(resp.Trailer.Get(failedTrailer), `ann failed: "jammed"`)
			return resp.StatusCode == want.status && strings.Count(string(body), "\n") == want.lines && named == want.trailer
		})
	}
}

func TestAClientAsksAPeerThatReportsNoFailures(t *testing.T) {
	t.Parallel()
	old := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("failures") {
			fail(w, http.StatusBadRequest, "/ask "+noParameter+` "failures"`)
			return
		}
		answer(w, http.StatusOK, Message{Text: "open"})
	}))
	defer old.Close()
	var got []string
	for m, err := range NewClient(old.Listener.Addr().String()).Ask(t.Context(), node.Post{Topic: "a"}, AskOptions{Failures: true}) {
		got = append(got, describeAnswer(&m, err))
	}
	if !slices.Equal(got, []string{"open"}) {
		t.Errorf("it yields %q", got)
	}
}
