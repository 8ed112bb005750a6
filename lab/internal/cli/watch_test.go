package cli

import (
	"bufio"
	"context"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/peer/api"
	"hearsay/peer/node"
)

func TestWatchServesASiteAndOnlyReads(t *testing.T) {
	nightly.Long(t)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	n, err := node.Start(node.Config{Name: "office", Listen: "127.0.0.1:0", NoMulticast: true, Interfaces: []string{"lo"}, Roster: true})
	check(err)
	defer func() { _ = n.Close() }() // it has no neighbor to hand over to
	_, err = n.Send(t.Context(), node.Post{Topic: "door", Keep: true, Text: []byte("open")})
	check(err)
	check(n.WaitCaughtUp(t.Context(), node.WaitOptions{AllowAlone: true}))
	dir, err := os.MkdirTemp("", "site") // the path of a socket must be short
	check(err)
	defer func() { check(os.RemoveAll(dir)) }()
	socket := filepath.Join(dir, "peer.sock")

	var complaint strings.Builder
	if code := run(t.Context(), []string{"watch", "--via", socket}, streams{out: io.Discard, err: &complaint}); code != 1 || !strings.Contains(complaint.String(), socket) {
		t.Errorf("without a peer it exits with %d, and says %q", code, &complaint)
	}

	l, err := api.ListenSocket(socket, 0o600, nil)
	check(err)
	defer api.Serve(n, l, slog.New(slog.DiscardHandler)).Close()
	ctx, stop := context.WithCancel(t.Context())
	output, out := io.Pipe()
	go func() {
		if code := run(ctx, []string{"watch", "--via", socket}, streams{out: out, err: out}); code != 0 {
			t.Errorf("it exits with %d", code)
		}
		_ = out.Close() // a pipe cannot fail
	}()
	lines := bufio.NewScanner(output)
	defer func() {
		stop()
		for lines.Scan() { // until it has ended
		}
	}()
	var page string
	for found := false; !found && lines.Scan(); {
		page, found = strings.CutPrefix(lines.Text(), "open ")
	}

	for _, c := range []struct {
		method, path, host string
		status             int
		text               string
	}{
		{"GET", "", "", 200, "hearsay watch"},
		{"GET", "api/site/mesh", "", 200, `"self":"office","findings":null,"machines":[{"number":1,"name":"office"`},
		{"GET", "api/site/readers", "", 200, `"total":0`},
		{"GET", "api/site/topics", "", 200, `"name":"door"`},
		{"GET", "api/site/values?filter=do", "", 200, `"total":1,"matching":1`},
		{"GET", "api/site/values?order=size", "", 400, "the order is"},
		{"GET", "api/site/values", "elsewhere.example", 403, "call it as localhost"},
		{"GET", "api/status", "", 404, ""},
		{"POST", "api/send", "", 405, "read-only"},
	} {
		request, err := http.NewRequestWithContext(t.Context(), c.method, page+c.path, nil)
		check(err)
		request.Host = c.host
		response, err := http.DefaultClient.Do(request)
		check(err)
		body, err := io.ReadAll(response.Body)
		check(err)
		check(response.Body.Close())
		if response.StatusCode != c.status || !strings.Contains(string(body), c.text) {
			t.Errorf("%s /%s gives %s and %.300s, want %d and %s", c.method, c.path, response.Status, body, c.status, c.text)
		}
	}
	status, err := n.Status(t.Context())
	check(err)
	if m := status.Messages; m.Published != 1 || m.Gaps > 0 || m.Dropped["slow-reader"] > 0 || status.Values.Count != 1 {
		t.Errorf("watching has changed the peer: %+v, %+v", m, status.Values)
	}
}
