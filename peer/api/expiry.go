package api

import (
	"net"
	"net/url"
	"time"

	"hearsay/peer/internal/format/sendoption"
	"hearsay/peer/node"
)

// driftShare bounds clock drift: another machine's clock may lose up to one second in 10,000
// against ours. That is 100 ppm, twice the error of a cheap crystal.
const driftShare = 10_000

// ToMessageAt is like [ToMessage], but also sets the remaining time to live. n must be the node that delivered m.
func ToMessageAt(n *node.Node, m *node.Message) Message {
	out := ToMessage(m)
	if m.TTL > 0 {
		left := n.TimeLeft(m)
		out.TTLMS = sendoption.TTLMillis(left)
		out.ExpiresAt = time.Now().Add(left).UTC().Truncate(time.Millisecond).Format(time.RFC3339Nano)
	}
	return out
}

// streamClock estimates when the peer wrote each line of a stream. A line waits in buffers while
// the client is busy or paused, and that time must count against the message's TTL.
//
// The estimate does not compare wall clocks. A line carries the age of the stream when it was
// written. Its arrival time minus that age is the latest possible start of the stream, and
// streamClock keeps the earliest such result.
type streamClock struct {
	began  time.Time // began is the estimated start of the stream, on the reader's clock.
	looked time.Time // looked is when began was last updated.
	remote bool      // The peer may run on another machine, with its own clock.
}

func (c *Client) newStreamClock(now time.Time) streamClock {
	base, err := url.Parse(c.base)
	local := c.socket != "" || err == nil && isLoopback(base.Hostname())
	return streamClock{began: now, looked: now, remote: !local}
}

func isLoopback(host string) bool {
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

// written estimates when the peer wrote a line that arrived at now. after is the age of the stream when the line was
// written.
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

// date sets line.Expires, and subtracts the time that the line spent in buffers from its TTL.
func (c *streamClock) date(line *Line, now time.Time) {
	written := c.written(now, time.Duration(line.StreamMS)*time.Millisecond)
	line.Expires = written.Add(time.Duration(line.TTLMS) * time.Millisecond)
	line.TTLMS = sendoption.TTLMillis(line.Expires.Sub(now))
	line.StreamMS = 0
}
