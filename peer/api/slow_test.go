package api

import (
	"bufio"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/peer/node"
)

// pipes is a listener in memory.
type pipes chan net.Conn

func (p pipes) Accept() (net.Conn, error) {
	if c, ok := <-p; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (p pipes) Close() error { close(p); return nil }

func (p pipes) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: wire.MinPort} }

// nowhere is a network without others.
type nowhere struct{ node.Network }

func (nowhere) Listen(string) (net.Listener, error) { return make(pipes), nil }

// A client that stops reading for as long as messages are kept goes on where it stopped.
func TestClientThatStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, err := node.Start(node.Config{Name: "ann", NoMulticast: true, Network: nowhere{}})
		if err != nil {
			t.Fatal(err)
		}
		defer n.Close()
		l := make(pipes)
		defer Serve(n, l, slog.New(slog.DiscardHandler)).Close()
		client, server := net.Pipe()
		defer client.Close()
		l <- server
		io.WriteString(client, "GET /messages HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")
		resp, err := http.ReadResponse(bufio.NewReader(client), nil)
		if err != nil {
			t.Fatal(err)
		}
		const count = 1000
		for i := range count {
			say(t, n, fmt.Sprint(i))
		}
		time.Sleep(node.DefaultRetain - time.Minute)
		lines := bufio.NewScanner(resp.Body)
		for i := range count {
			if m := next(t, lines); m.Text != fmt.Sprint(i) || m.Missed > 0 {
				t.Fatalf("%q comes instead of %d, and %d are missing", m.Text, i, m.Missed)
			}
		}
	})
}
