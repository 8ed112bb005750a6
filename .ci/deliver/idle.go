package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// idleStreamCount is how many event streams idleStreams opens.
const idleStreamCount = 100

// idleStreams opens event streams that get no message. One operation is one second of one stream.
func idleStreams(t *testing.T, peers []*node.Node) func(count int) {
	const addr = "127.0.0.1:7070"
	l := newListener(addr)
	t.Cleanup(api.Serve(peers[0], l, slog.New(slog.DiscardHandler)).Close)
	dial := func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe() // The HTTP server needs deadlines, which a conn lacks.
		l.conns <- far
		return near, nil
	}
	client := http.Client{Transport: &http.Transport{DialContext: dial}}
	t.Cleanup(client.CloseIdleConnections)
	for i := range idleStreamCount {
		url := fmt.Sprintf("http://%s/subscribe?topic=idle/%d", addr, i)
		request := must(http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil))
		request.Header.Set("Accept", "text/event-stream")
		response, err := client.Do(request)
		check(err)
		if response.StatusCode != http.StatusOK {
			check(fmt.Errorf("%s answers %s", url, response.Status))
		}
		go func() {
			_, _ = io.Copy(io.Discard, response.Body) // It ends with the case.
			check(response.Body.Close())
		}()
		time.Sleep(stagger / idleStreamCount)
	}
	return func(count int) {
		time.Sleep(time.Duration(count/idleStreamCount) * time.Second)
		synctest.Wait()
	}
}
