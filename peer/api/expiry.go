package api

import (
	"net"
	"net/url"
	"time"

	"hearsay/peer/internal/ttl"
	"hearsay/peer/node"
)

// driftShare is how much slower than the reader's the clock of another machine may run: 100 in a million, twice what a
// cheap crystal does.
const driftShare = 10_000

// ToMessageAt is [ToMessage] with what is left of the time to live, which only the node that has delivered m knows.
func ToMessageAt(n *node.Node, m *node.Message) Message {
	out := ToMessage(m)
	if m.TTL > 0 {
		out.TTLMS = ttl.Millis(n.TimeLeft(m))
	}
	return out
}

// streamClock tells when a line of a stream was written. Lines wait in buffers for as long as their reader is busy or paused, and
// that time counts against a time to live. No wall clock matters: the line that came quickest shows when the stream began.
type streamClock struct {
	began  time.Time // by the reader's clock
	looked time.Time // when began was last set
	remote bool      // the peer may have another clock
}

func (c *Client) newStreamClock(now time.Time) streamClock {
	base, err := url.Parse(c.base)
	local := c.socket != "" || err == nil && isLoopback(base.Hostname())
	return streamClock{began: now, looked: now, remote: !local}
}

func isLoopback(host string) bool {
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

// written returns when a line that has come now was written, which was so long after the stream began.
func (c *streamClock) written(now time.Time, after time.Duration) time.Time {
	if c.remote {
		c.began = c.began.Add(now.Sub(c.looked) / driftShare)
	}
	c.looked = now
	if latest := now.Add(-after); latest.Before(c.began) {
		c.began = latest
	}
	return c.began.Add(after)
}

// date sets when the message of a line expires, and takes the time that it has waited off its time to live.
func (c *streamClock) date(line *Line, now time.Time) {
	written := c.written(now, time.Duration(line.StreamMS)*time.Millisecond)
	line.Expires = written.Add(time.Duration(line.TTLMS) * time.Millisecond)
	line.TTLMS = ttl.Millis(line.Expires.Sub(now))
	line.StreamMS = 0
}
