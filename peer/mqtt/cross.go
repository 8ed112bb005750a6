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

// This file has a message leave its site, from a bridge or from the server at its far end. Package bridging has the rules.

// The user properties of a bridge. Only fromProperty and missedProperty go to a foreign broker.
const (
	siteProperty    = "hearsay-site"    // in CONNECT and CONNACK: the name of the sender's site. CONNECT has its other names too
	sessionProperty = "hearsay-session" // in CONNACK: it changes when the session is new, or another site has had it
	fromProperty    = "hearsay-from"    // the message's trail
	traceProperty   = "hearsay-trace"   // the span that published it at the last site
	currentProperty = "hearsay-current" // it is a value from the table, and no change
	escapedProperty = "hearsay-header"  // KEY=VALUE of a header that MQTT cannot hold, as in a URL's query

	// noticeTopic is that of a message which has only missedProperty, and is not published.
	noticeTopic = ownLevel + "/missed"
)

// comparisonBatch bounds the values that a comparison takes from the table in one turn of the loop.
const comparisonBatch = 256

func userProperty(key, text string) packet.Property {
	return packet.Property{ID: packet.UserProperty, Key: key, Text: text}
}

// userText is the text of the first user property with a key, or empty.
func userText(list packet.Properties, key string) string {
	for _, p := range list {
		if p.ID == packet.UserProperty && p.Key == key {
			return p.Text
		}
	}
	return ""
}

// route is where a connection takes messages.
type route struct {
	here string // the name of this site
	far  string // that of the other; empty if it is a foreign broker
}

// wouldLoop reports whether a message must stay: it has left this site before, or the other one. One that an ordinary client has
// brought back, such as another broker's bridge, has its trail in an ordinary header.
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

// trailOf is that of a message which leaves this site.
func trailOf(m *node.Message, here string) crossing.Trail {
	t, crossed := crossing.In(m.Headers)
	if !crossed {
		t.From = crossing.From{ID: m.ID(), Name: m.Name, Time: m.Published, Key: wire.KeyText(m.Key())}
		version, _, _ := strings.Cut(m.Version(), "-")
		t.Version, _ = strconv.ParseUint(version, 16, 64) // an event has none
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

// comparison walks through the values and deletions that the table had when a connection began. The feed brings later ones.
type comparison struct {
	after, until uint64 // revisions of the table
}

func (c *comparison) done() bool { return c.after >= c.until }

// beginComparison runs on the loop.
func (s *gate) beginComparison() comparison { return comparison{until: s.table.Revision()} }

// compare returns the next ones whose topics cross.
func (s *gate) compare(c *comparison, crosses func(topic string) bool) (list []node.Message) {
	after := c.until // also after the node's end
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
