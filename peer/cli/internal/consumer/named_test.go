package consumer

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/internal/core/read/lag"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/bookmark"
	"hearsay/peer/node"
)

// young is a peer that needs two seconds to load its values, and has none. Its feeds begin at "now".
type young struct{ *script }

func (p young) locate() (*api.Client, error) { return api.NewClient("127.0.0.1:1").By(p), nil }

func (p young) RoundTrip(r *http.Request) (*http.Response, error) {
	body := "{}"
	switch r.URL.Path {
	case "/subscribe":
		resp, err := p.script.RoundTrip(r)
		if err == nil && len(p.queries) == 1 {
			resp.Header = http.Header{"Last-Event-Id": {"now"}}
		}
		return resp, err
	case "/values":
		if err := sleep(r.Context(), 2*time.Second); err != nil {
			return nil, err
		}
		body = "[]"
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}, nil
}

func TestAReaderThatStartsAnewGetsWhatCameDuringItsLookup(t *testing.T) {
	transient := func(id string) string { return `{"id":"` + id + `","text":"` + id + `","transient":true}` + "\n" }
	peer := &script{feeds: []string{transient("t1") + message("a", "p1") + transient("t2"), message("a", "p1") + transient("t2") + message("b", "p2")}}
	printed, err := consume(t, peer, Config{Locate: young{peer}.locate, Name: "billing", ResumeByName: true, Count: 4})
	if err != nil || printed != "t1 t2 a b " || !slices.Equal(peer.queries, []string{"", "after=now&name=billing"}) {
		t.Errorf("it prints %q, asks for %q, and ends with %v", printed, peer.queries, err)
	}
}

func TestTheLookupEndsWithTheReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		peer := young{&script{feeds: []string{""}}}
		c, err := New(Config{Locate: peer.locate, Name: "billing", ResumeByName: true, Store: bookmark.None(io.Discard), Log: slog.New(slog.DiscardHandler)})
		must(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		began := time.Now()
		if err := c.Run(ctx); !errors.Is(err, context.DeadlineExceeded) || time.Since(began) != time.Second || !c.Answered() {
			t.Errorf("it ends after %v with %v; the peer has answered: %v", time.Since(began), err, c.Answered())
		}
	})
}

func TestADataFolderTellsMachinesOfOneNameApart(t *testing.T) {
	self := peerIdentity{Name: "pi", FolderID: "1"}
	for folder, want := range map[string]bool{"1": true, "2": false, "": true} {
		if got := self.hasWritten(&lag.Record{Peer: "pi", Folder: folder}); got != want {
			t.Errorf("a record with the folder %q counts as this machine's: %v", folder, got)
		}
	}
}

// namesakeSite is a peer without a data folder, which has a reader's progress and lists the given members.
type namesakeSite struct{ record, members string }

func (p namesakeSite) RoundTrip(r *http.Request) (*http.Response, error) {
	body := map[string]string{
		"/status":  `{"id":"1","name":"pi"}`,
		"/values":  `[{"id":"a","text":` + strconv.Quote(p.record) + `}]`,
		"/members": `{"members":[` + p.members + "]}\n",
	}[r.URL.Path]
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}, nil
}

func TestBoardsOfOneNameWithoutFoldersShareNoProgress(t *testing.T) {
	n, err := node.Start(node.Config{Listen: "127.0.0.1:0", NoMulticast: true, Log: slog.New(slog.DiscardHandler)})
	must(t, err)
	defer func() { _ = n.Close() }()
	record, err := json.Marshal(lag.Record{Name: "print", Peer: "pi", Position: n.Subscribe().Position()})
	must(t, err)
	c := &Consumer{cfg: Config{Name: "print"}}
	for members, resumes := range map[string]bool{`{"name":"pi"},{"name":"office"}`: true, `{"name":"pi"},{"name":"pi"}`: false} {
		_, whyNot, err := c.storedProgress(t.Context(), api.NewClient("127.0.0.1:1").By(namesakeSite{string(record), members}))
		if err != nil || (whyNot == "") != resumes {
			t.Errorf("among %s, the reason to start anew is %q: %v", members, whyNot, err)
		}
	}
}

func TestAReaderSaysThatItWaitsForItsProgress(t *testing.T) {
	peer := &script{feeds: []string{"", message("a", "p1")}}
	said := make(logLines, 16)
	_, err := consume(t, peer, Config{Locate: young{peer}.locate, Name: "billing", ResumeByName: true, Count: 1, Log: slog.New(slog.NewTextHandler(said, nil))})
	must(t, err)
	if first := <-said; !strings.Contains(first, "waits for the stored progress") || !strings.Contains(first, "--since now") {
		t.Errorf("it first says %q", first)
	}
}

// logLines is a log that several goroutines may write.
type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}
