package mqtt

import (
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"hearsay/internal/core/log/crossing"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/wire"
	"hearsay/peer/node"
)

// This file prepares messages that leave this site. Both a Bridge and the server at its far end use it. Package bridging has the
// rules.

// These are the user properties that bridges use. Only fromProperty and missedProperty are added to messages for a foreign broker.
const (
	siteProperty    = "hearsay-site"    // In CONNECT and CONNACK: the name of the sender's site. CONNECT repeats it for each other name.
	sessionProperty = "hearsay-session" // In CONNACK: a number that changes when the session is new, or another site has used it.
	fromProperty    = "hearsay-from"    // The message's trail: its origin, and the sites that it has left.
	traceProperty   = "hearsay-trace"   // The span that published the message at the previous site.
	currentProperty = "hearsay-current" // The message is a stored value that a comparison sends, not a new write.
	escapedProperty = "hearsay-header"  // A header that is not valid MQTT text, as URL-encoded KEY=VALUE.

	// noticeTopic is the topic of a loss notice. A notice carries only missedProperty, and the receiving site does not publish it.
	noticeTopic = ownLevel + "/missed"
)

// comparisonBatch limits how many values a comparison reads from the table in one turn of the node's loop.
const comparisonBatch = 256

func userProperty(key, text string) packet.Property {
	return packet.Property{ID: packet.UserProperty, Key: key, Text: text}
}

// userText returns the value of the first user property with the given key, or "".
func userText(list packet.Properties, key string) string {
	for _, p := range list {
		if p.ID == packet.UserProperty && p.Key == key {
			return p.Text
		}
	}
	return ""
}

// route names the two sites that a bridge connection links.
type route struct {
	here string // the name of this site
	far  string // the name of the other site; empty if the far end is a foreign broker
}

// wouldLoop reports whether m must not be forwarded, because it has already left this site or the far site once. An ordinary client,
// such as another broker's bridge, may have brought the message back. Its trail is then in the header fromProperty.
func (s *gate) wouldLoop(m *node.Message, r route) bool {
	for _, h := range m.Headers {
		if h.Key != crossing.Header && h.Key != fromProperty {
			continue
		}
		t, _ := crossing.Parse(h.Value)
		if t.HasLeft(s.site.all()) || h.Key == crossing.Header && slices.Contains(t.Sites, r.far) {
			return true
		}
	}
	return false
}

// trailOf returns the trail of a message that leaves this site, with this site appended.
func trailOf(m *node.Message, here string) crossing.Trail {
	t, crossed := crossing.In(m.Headers)
	if !crossed {
		t.From = crossing.From{ID: m.ID(), Name: m.Name, Time: m.Published, Key: wire.KeyText(m.Key())}
		version, _, _ := strings.Cut(m.Version(), "-")
		t.Version, _ = strconv.ParseUint(version, 16, 64) // An event has no version, and gets 0.
	}
	t.Sites = append(t.Sites, here)
	return t
}

// appendCrossing appends the properties of a message that leaves this site.
func (s *gate) appendCrossing(list packet.Properties, m *node.Message, r route) packet.Properties {
	trail := trailOf(m, r.here)
	list = append(list, userProperty(fromProperty, trail.String()))
	for i, h := range m.Headers {
		switch {
		case h.Key == crossing.Header:
		case r.far != "" && (!packet.ValidText(h.Key) || !packet.ValidText(h.Value)):
			list = append(list, userProperty(escapedProperty, url.QueryEscape(h.Key)+"="+url.QueryEscape(h.Value)))
		default:
			list = appendProperties(list, m.Headers[i:i+1])
		}
	}
	list = s.appendExpiry(list, m)
	switch {
	case !m.Context.Valid():
	case r.far != "":
		list = append(list, userProperty(traceProperty, m.Traceparent()))
	default:
		list, _ = tracedProperties(list, m)
	}
	if m.Current && r.far != "" {
		list = append(list, userProperty(currentProperty, "1"))
	}
	return list
}

// comparison is a resync of retained messages over a bridge. It iterates over the values and deletions that were in the table when it
// began. Later changes arrive through the feed.
type comparison struct {
	after, until uint64 // revisions of the table
}

func (c *comparison) done() bool { return c.after >= c.until }

// beginComparison returns a comparison of the whole table. It must run on the node's loop.
func (s *gate) beginComparison() comparison { return comparison{until: s.table.Revision()} }

// compare advances a comparison, and returns its next batch of values. It includes only the topics for which crosses returns true.
func (s *gate) compare(c *comparison, crosses func(topic string) bool) (list []node.Message) {
	after := c.until // If the node has stopped, onLoop does nothing, and the comparison ends.
	s.onLoop(func(time.Time) {
		for _, v := range s.table.Since(c.after) {
			switch {
			case v.Revision > c.until:
				return
			case len(list) == comparisonBatch:
				after = v.Revision - 1
				return
			case !v.Replaced && crosses(v.Topic):
				m := s.core.Log.MessageOf(v)
				m.Current = true
				list = append(list, m)
			}
		}
	})
	c.after = after
	return list
}
