package browser

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/lab/internal/control"
	"hearsay/lab/internal/site"
	"hearsay/lab/internal/view/web"
	"hearsay/peer/api"
	"hearsay/peer/node"
)

// serveNode starts a node on loopback, and returns it with a handler that passes requests to its API.
func serveNode(t *testing.T, c node.Config) (*node.Node, http.Handler) {
	t.Helper()
	n := startNode(t, c)
	l, err := api.Listen("127.0.0.1:0")
	must(t, err)
	server := api.Serve(n, l, slog.New(slog.DiscardHandler))
	t.Cleanup(server.Close)
	return n, httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: server.Addr()})
}

func startNode(t *testing.T, c node.Config) *node.Node {
	t.Helper()
	c.Listen = "127.0.0.1:0"
	c.NoMulticast = true
	c.Interfaces = []string{"lo"}
	c.Roster = true
	n, err := node.Start(c)
	must(t, err)
	t.Cleanup(func() { _ = n.Close() }) // the last one has no neighbor to hand over to
	return n
}

// The page of 100 peers and 100,000 values stays small, and its filter answers. -v prints the times. The values are those of a peer
// apart, since a hundred copies of them would not fit one machine: the page gets both through one socket.
func TestWatchALargeSite(t *testing.T) {
	nightly.Only(t)
	const peers, values = 100, 100_000
	first, mesh := serveNode(t, node.Config{Name: "till-001"})
	for i := 2; i <= peers; i++ {
		startNode(t, node.Config{Name: fmt.Sprintf("till-%03d", i), Join: []string{first.Addr().String()}})
	}
	store, table := serveNode(t, node.Config{Name: "store", ValueBytes: 64 << 20})
	for i := range values {
		_, err := store.Send(t.Context(), node.Post{Topic: fmt.Sprintf("plant/%d/sensor/%d", i/1000, i%1000), Keep: true, Text: fmt.Appendf(nil, `{"value":%d}`, i)})
		must(t, err)
	}
	both := http.NewServeMux()
	both.Handle("/", mesh)
	both.Handle("/values", table)
	dir, err := os.MkdirTemp("", "site") // the path of a socket must be short
	must(t, err)
	t.Cleanup(func() { must(t, os.RemoveAll(dir)) })
	socket, err := net.Listen("unix", filepath.Join(dir, "peer.sock"))
	must(t, err)
	t.Cleanup(func() { must(t, socket.Close()) })
	go func() { _ = http.Serve(socket, both) }() // it ends with the socket

	server, err := control.New(control.Config{Unlisted: true})
	must(t, err)
	web.SiteRoutes(server.Mux(), site.New(api.NewSocketClient(socket.Addr().String()), ""))
	server.Serve()
	t.Cleanup(server.Close)
	p := (&lab{t: t, url: server.URL()}).open(whole)
	timed := func(what string, wait func()) {
		began := time.Now()
		wait()
		t.Logf("%s after %v", what, time.Since(began).Round(time.Millisecond))
	}
	timed("the values", func() { p.reads("#values h2", "100,000 of 100,000 match, and the first 100 are shown") })
	timed("the peers", func() { p.reads("#machines h2", "100 of 100 in reach") })
	p.drawn(peers)
	p.snap("large")
	for filter, want := range map[string]string{"plant/77/#": "1,000 of", "plant/+/sensor/5": "100 of", "99/sensor/999": "1 of", "": "100,000 of"} {
		timed("the filter "+filter, func() {
			p.filter(filter, "oldest")
			p.until("filtered", fmt.Sprintf(`document.querySelector("#values .note").textContent.startsWith(%q)`, want))
		})
	}
	t.Log("ms and bytes of the answers:", eval[string](p, `performance.getEntriesByType("resource").filter((e) => e.name.includes("/api/"))
		.map((e) => new URL(e.name).pathname.slice(10) + " " + Math.round(e.duration) + " " + e.encodedBodySize).join(", ")`))
	if elements := eval[int](p, `document.querySelectorAll("*").length`); elements > 3000 {
		t.Errorf("the page has %d elements", elements)
	}
	p.quiet("409 (Conflict)") // on a busy machine a reading may take too long, and is repeated
}
