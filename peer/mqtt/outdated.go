package mqtt

import (
	"context"
	"log/slog"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/mqtt/bridging"
	"hearsay/internal/core/mqtt/dating"
	"hearsay/internal/core/mqtt/sessions"
)

// This file keeps bridged values in the order of their writing site. A peer that was paused or partitioned can set a value after the
// bridge has moved to another peer and has brought a newer one. The outdated value then wins, and two things repair that.
//
//  1. A bridged value names its writer, as an MQTT client's does, so the restorer sets the later write again. Between two sites, the
//     writing site's versions give the order. A foreign broker has none, so the bridge numbers its connections and their values.
//  2. If an outdated value from another site stays all the same, the peer that has received the newer one ends the bridge's connection.
//     The next connection brings all values and deletions. The far end and the peer that was paused may be of release 0.6.0.

// errOutdated ends a connection between two sites, so that the next connection compares their values.
var errOutdated = &refusal{"", bridging.ConnectAgain, "an outdated value has arrived from a peer that was paused or partitioned, so the bridge connects again to compare values"}

// valueOrder is the state with which a siteIngress keeps bridged values in order.
type valueOrder struct {
	// reconnect ends the bridge's connection, so that the bridge connects again.
	reconnect func(error)
	// writer identifies the last value from a foreign broker. It is zero if the far end is another site.
	writer dating.Writer
}

// orderByConnection numbers this connection, so that values from a foreign broker can be ordered. The number is the version of a
// record that each connection replaces. So the number grows after a failover, even if the new peer's clock is behind.
func (in *siteIngress) orderByConnection(ctx context.Context) {
	s := in.gate
	topic := bridgeTopics + sessions.Hash(in.bridge) + "/connection"
	s.onLoop(func(now time.Time) {
		in.order.writer = dating.Writer{Client: dating.Hash(topic), Since: s.nextVersion(now, topic), Began: s.core.Log.Instant(now)}
	})
	// Without the record, the next number still follows the wall clock. The node itself warns of a full table.
	_, _ = s.post(ctx, s.recordOf(topic, []byte("1")))
}

// inOrder returns r with the information that orders an incoming retained message among the writes of its source.
func (in *siteIngress) inOrder(r retention, topic string, a *arrival) retention {
	if in.order.writer.Client != 0 {
		in.order.writer.Count++
		r.writer = in.order.writer
		return r
	}
	if a.trail == nil {
		return r
	}
	r.writer = dating.OfSite(a.trail.Sites[0], a.trail.Version)
	admits := r.admits
	r.admits = func(old *values.Value) error {
		in.gate.offers.Note(in.gate.table, topic, a.trail, in.order.reconnect)
		return admits(old)
	}
	return r
}

// repairOutdated ends each connection whose values have been replaced by outdated ones. Call it each tick.
func (s *gate) repairOutdated(log *slog.Logger) {
	var outdated []dating.Outdated[func(error)]
	var forgotten int
	s.onLoop(func(time.Time) {
		outdated = s.offers.Outdated(s.table)
		forgotten = s.offers.TakeForgotten()
	})
	if len(outdated) > 0 {
		log.Warn("bridge: "+errOutdated.text, "topic", outdated[0].Topic, "values", len(outdated))
	}
	for _, value := range outdated {
		value.From(errOutdated) // If that connection has ended already, the next one compares the values anyway.
	}
	if forgotten > 0 {
		log.Info("bridge: this peer no longer watches its oldest bridged topics for outdated values, until their bridge connects again",
			"topics", forgotten, "limit", dating.MaxOffers)
	}
}
