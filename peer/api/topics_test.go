package api

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
	"hearsay/internal/nightly"
	"hearsay/peer/node"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func patient(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	t.Cleanup(cancel)
	return ctx
}

func send(t *testing.T, c *Client, post node.Post) {
	t.Helper()
	_, err := c.Post(t.Context(), post, "")
	must(t, err)
}

func subscribe(t *testing.T, c *Client, options node.ListenOptions) *Feed {
	t.Helper()
	feed, err := c.Subscribe(patient(t), options)
	must(t, err)
	t.Cleanup(feed.Close)
	return feed
}

// nextLine passes over notices of the position.
func nextLine(t *testing.T, feed *Feed) Line {
	t.Helper()
	for {
		line, err := feed.Next()
		must(t, err)
		if line.ID != "" || line.Live {
			return line
		}
	}
}

func TestTopicHeadersAndPayloadArriveExactly(t *testing.T) {
	t.Parallel()
	_, s := serve(t)
	c := NewClient(s.Addr())
	post := node.Post{
		Topic:   "a//../ /b c&d=%/",
		Headers: []node.Header{{Key: "z", Value: "1"}, {Key: "a b", Value: "x=y+\n\u009b<"}, {Key: "z", Value: ""}},
		Text:    []byte("\x00\xff"),
	}
	feed := subscribe(t, c, node.ListenOptions{Topics: []string{"a//../ /+/"}})
	send(t, c, node.Post{Text: []byte("plain")})
	send(t, c, node.Post{Topic: "a//../other/b/"})
	send(t, c, post)
	got := nextLine(t, feed)
	if got.Topic != post.Topic || !slices.Equal(got.AllHeaders(), post.Headers) || string(got.Payload()) != string(post.Text) {
		t.Errorf("got %+v", got)
	}
	var shown strings.Builder
	must(t, NewEncoder(&shown).Encode(got.Message))
	if want := `"headers":{"a b":"x=y+\n\u009b<","z":""},"header_list":[{"key":"z","value":"1"},`; !strings.Contains(shown.String(), want) {
		t.Errorf("as JSON: %s", shown.String())
	}
}

func TestCurrentValuesComeFirstThenLiveThenChanges(t *testing.T) {
	nightly.Long(t)
	t.Parallel()
	n, s := serve(t)
	c := NewClient(s.Addr())
	const values = 5000 // more than a subscription holds at once
	for i := range values {
		_, err := n.Send(t.Context(), node.Post{Topic: fmt.Sprint("v/", i), Keep: true, Text: []byte("x")})
		must(t, err)
	}
	if list, err := c.Values(t.Context(), "v/+"); len(list) != values {
		t.Fatalf("%d values (%v)", len(list), err)
	}
	feed := subscribe(t, c, node.ListenOptions{Topics: []string{"v/#"}, Current: true})
	for i := range values {
		if line := nextLine(t, feed); !line.Current || !line.Kept {
			t.Fatalf("line %d is %+v", i, line)
		}
	}
	if line := nextLine(t, feed); !line.Live {
		t.Fatalf("after the values: %+v", line)
	}
	send(t, c, node.Post{Topic: "v/1", Keep: true})
	if line := nextLine(t, feed); line.Topic != "v/1" || line.Current || !line.Kept || line.Text != "" {
		t.Errorf("the deletion is %+v", line)
	}
}

func TestThePositionAdvancesWhileNothingMatches(t *testing.T) {
	t.Parallel()
	n, s := serve(t)
	c := NewClient(s.Addr())
	feed := subscribe(t, c, node.ListenOptions{Topics: []string{"rare"}})
	r, err := http.NewRequestWithContext(patient(t), "GET", s.URL()+"/subscribe?topic=rare", nil)
	must(t, err)
	r.Header.Set("Accept", "text/event-stream")
	resp, err := http.DefaultClient.Do(r)
	must(t, err)
	defer func() { _ = resp.Body.Close() }()
	say(t, n, "passed over")
	notice, err := feed.Next()
	must(t, err)
	for events := bufio.NewReader(resp.Body); ; {
		line, err := events.ReadString('\n')
		must(t, err)
		if id, ok := strings.CutPrefix(strings.TrimSpace(line), "id: "); ok && journal.SamePlace(id, notice.Position) {
			break
		}
	}
	say(t, n, "next")
	if got := nextLine(t, subscribe(t, c, node.ListenOptions{Position: notice.Position})); got.Text != "next" {
		t.Errorf("after %+v comes %+v", notice, got)
	}
}

func TestQueriesAsPeopleTypeThem(t *testing.T) {
	nightly.Long(t)
	t.Parallel()
	n, s := serve(t)
	long := strings.Repeat("x", wire.MaxBody)
	for _, c := range []struct {
		request, body string
		code          int
		says          string
	}{
		{"POST /publish?topic=prices/eu&keep", "1", 200, `"id"`},
		{"GET /values?topic=prices/+", "", 200, `"topic":"prices/eu"`},
		{"GET /values?topic=prices/%20", "", 200, "[]"},
		{"GET /values?topic=prices/#", "", 400, "write # as %23"},
		{"GET /subscribe?topic=#", "", 400, "write # as %23"},
		{"GET /subscribe?topic=a%23", "", 400, "wildcard"},
		{"GET /subscribe?topic=a" + strings.Repeat("&topic=a", node.MaxFilters), "", 400, "the limit is 64"},
		{"GET /subscribe?topics=a", "", 400, `no parameter \"topics\"`},
		{"GET /messages?topic=a", "", 400, "use GET /subscribe"},
		{"POST /messages?topic=a", "", 400, "use POST /publish"},
		{"POST /publish?topic=", "", 400, "empty"},
		{"POST /publish?topic=a;b", "", 400, "cannot be read"},
		{"POST /publish?topic=a&topic=b", "", 400, "one topic"},
		{"POST /publish?keep=true", "", 400, "topic"},
		{"POST /publish?topic=a%00", "", 400, "control character"},
		{"POST /publish?topic=" + long[:256], "", 400, "the limit is 255"},
		{"POST /publish?topic=a&header=k", "", 400, "KEY=VALUE"},
		{"POST /publish?topic=a&header=k=%00", "", 400, "NUL"},
		{"POST /publish?topic=a&header=k=" + long[:20000], "", 400, "the limit is 4096"},
		{"POST /publish?topic=a", long, 413, "beside its topic and headers"},
		{"POST /publish/lines?topic=a", "short\n" + long, 413, "line 2"},
		{"POST /publish/lines", strings.Repeat("\n", MaxBatchLines+1), 413, "the limit is 16384"},
		{"POST /publish/lines", strings.Repeat("x", MaxBatchBytes+1), 413, "longer than 1048576"},
	} {
		method, target, _ := strings.Cut(c.request, " ")
		if code, body := do(t, method, s.URL()+target, c.body); code != c.code || !strings.Contains(body, c.says) {
			t.Errorf("%.60s: %d %.200s; want %d with %q", c.request, code, body, c.code, c.says)
		}
	}
	if status, err := n.Status(t.Context()); err != nil || status.Messages.Published != 1 {
		t.Errorf("%d messages were published (%v), want only the first", status.Messages.Published, err)
	}
}

func TestABatchSaysHowFarItGot(t *testing.T) {
	t.Parallel()
	n, s := serveNode(t, node.Config{RetainBytes: 1 << 20})
	c := NewClient(s.Addr())
	big := strings.Repeat("x", 1000)
	for i := 0; ; i++ {
		if _, err := n.Send(t.Context(), node.Post{Topic: fmt.Sprint(i), Keep: true, Text: []byte(big)}); err != nil {
			break
		}
	}
	batch, err := c.PostLines(t.Context(), node.Post{Topic: "0", Keep: true, Text: []byte("a\nb\r\r\n" + big + big + big + "\nc")}, true, "")
	if refusal, _ := errors.AsType[*Refusal](err); refusal == nil || refusal.Status != http.StatusConflict || batch.Count != 2 {
		t.Fatalf("%+v (%v), want two lines and a full table", batch, err)
	}
	if list, err := c.Values(t.Context(), "0"); len(list) != 1 || list[0].Text != "b\r" || list[0].ID != batch.Published[1].ID {
		t.Errorf("the value is %+v (%v)", list, err)
	}
}

func TestEveryCallThatAPeerLacksSaysToUpgrade(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	c := NewClient(server.URL)
	ctx := t.Context()
	_, postErr := c.Post(ctx, node.Post{Topic: "a"}, "")
	_, valuesErr := c.Values(ctx)
	_, feedErr := c.Subscribe(ctx, node.ListenOptions{})
	_, joinErr := c.Join(ctx, node.GroupOptions{Name: "billing"})
	_, membersErr := c.Members(ctx, 0)
	_, readersErr := c.Readers(ctx)
	for i, err := range []error{postErr, valuesErr, feedErr, joinErr, membersErr, readersErr, c.ForgetMember(ctx, "a"), c.WaitHandedOver(ctx, node.WaitOptions{})} {
		if !errors.Is(err, errors.ErrUnsupported) || !strings.Contains(err.Error(), "upgrade") {
			t.Errorf("call %d: %v", i, err)
		}
	}
}

func TestOnlyTheByteOrderMarkOfAFileIsDropped(t *testing.T) {
	t.Parallel()
	_, s := serveNode(t, node.Config{})
	c := NewClient(s.Addr())
	feed := subscribe(t, c, node.ListenOptions{Own: true})
	_, _, err := c.post(t.Context(), "/publish/lines", &node.Post{Text: []byte("\ufeffa\r\n\ufeffb\r\n")}, "", "a file")
	must(t, err)
	_, err = c.PostLines(t.Context(), node.Post{Text: []byte("\ufeffc\n")}, false, "")
	must(t, err)
	for _, want := range []string{"a", "\ufeffb", "\ufeffc"} {
		if got := nextLine(t, feed).Text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
