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

// This file prepares messages that a bridge sends to another site, that is, to another mesh or broker.
// Both ends use it: the Bridge that dials, and the Server that accepts its connection. Package bridging has the rules.

// These are the names of the MQTT user properties that bridges use.
// A message for a third-party broker gets only fromProperty, missedProperty and lateProperty.
const (
	siteProperty    = "hearsay-site"    // In CONNECT and CONNACK: the name of the sender's site. If the site has several names, CONNECT lists them all.
	sessionProperty = "hearsay-session" // In CONNACK: a number that changes when the session is new, or another site has used it.
	repairsProperty = "hearsay-repairs" // In CONNECT: the bridge's site repairs outdated values itself; see outdated.go.
	fromProperty    = "hearsay-from"    // The message's original publisher, and the sites that it has passed through.
	traceProperty   = "hearsay-trace"   // The span that published the message at the previous site.
	currentProperty = "hearsay-current" // Marks a retained message that is resent after connecting, and is not a new write.
	escapedProperty = "hearsay-header"  // A header that is not valid MQTT text, as URL-encoded KEY=VALUE.

	// noticeTopic is the topic of a PUBLISH that only tells the other site how many messages were lost, in missedProperty.
	// The receiving site does not deliver it to subscribers.
	noticeTopic = ownLevel + "/missed"
)

// comparisonBatch limits how many retained messages one call of compare returns, so that the call does not block the event loop for long.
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

// wouldLoop reports whether forwarding m would create a loop, because m has already passed through this site or the destination site.
// The header crossing.Header lists the sites that m has passed through.
// If an ordinary client, such as Mosquitto's bridge, has brought m back, that list is in the header fromProperty instead.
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

// trailOf returns the original publisher of m and the sites that m has passed through, with this site (here) appended.
func trailOf(m *node.Message, here string) crossing.Trail {
	t, crossed := crossing.In(m.Headers)
	if !crossed {
		t.From = crossing.From{ID: m.ID(), Name: m.Name, Time: m.Published, Key: wire.KeyText(m.Key())}
		version, _, _ := strings.Cut(m.Version(), "-")
		t.Version, _ = strconv.ParseUint(version, 16, 64) // A message that is not retained has no version, and gets 0.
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
	if m.Late && r.far == "" { // A hearsay site discards repeats itself.
		list = append(list, lateMark(m))
	}
	if m.Current && r.far != "" {
		list = append(list, userProperty(currentProperty, "1"))
	}
	return list
}

// comparison is the progress of a resync, in which a bridge sends all retained messages and deletions again.
// It covers the entries that were in the table when it began. Later changes are forwarded like any other new message.
type comparison struct {
	after, until uint64 // the table revisions in (after, until] remain to be sent
}

func (c *comparison) done() bool { return c.after >= c.until }

// beginComparison starts a resync of all retained messages that are in the table now. It must run on the node's event loop.
func (s *gate) beginComparison() comparison { return comparison{until: s.table.Revision()} }

// compare returns the next batch of retained messages and deletions for the resync c, and advances c.
// It includes only the topics for which crosses returns true.
func (s *gate) compare(c *comparison, crosses func(topic string) bool) (list []node.Message) {
	after := c.until // This default ends the resync, also if the node has stopped and onLoop does nothing.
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
