package node

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/peer/node/internal/diagnosis"
)

// The log says once why a peer is alone, and when that ends.
func TestAloneInTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		l := newLAN(t, 1, 1, func(_ int, c *Config) {
			c.Log, c.Interfaces = slog.New(slog.NewTextHandler(&log, nil)), []string{"eth0"}
		})
		says := func(what string, times int) {
			t.Helper()
			synctest.Wait()
			var text string
			l.nodes[0].call(t.Context(), func(time.Time) { text = log.String() }) // the loop writes it
			if n := strings.Count(text, what); n != times {
				t.Fatalf("the log says %d times %q, want %d:\n%s", n, what, times, text)
			}
		}
		const alone = "no other peer found on eth0: is this the only one, or is UDP port 49152 blocked?"
		time.Sleep(diagnosis.ExplainAloneAfter - time.Second)
		says(alone, 0)
		time.Sleep(time.Minute)
		says(alone, 1)

		newer, err := l.net.host(9).Multicast(Config{})
		if err != nil {
			t.Fatal(err)
		}
		for range 3 {
			newer.Send([]byte("HEARSAY 4 and what no older peer understands"))
			time.Sleep(time.Second)
		}
		says("another version of the protocol", 1)
		says("version 4, ours is 3", 1)

		l.start(2, 1, nil)
		time.Sleep(time.Second)
		says("found another peer", 1)

		// A neighbor that has said goodbye is no reason to suspect the firewall.
		if err := l.nodes[1].Close(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Hour)
		says(alone, 1)
	})
}
