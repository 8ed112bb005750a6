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

// This file keeps retained messages that arrive over a bridge in the order in which their own site wrote them.
//
// Suppose that peer A receives a value and is then paused. The bridge moves to peer B, and delivers a newer value.
// When A resumes, it stores its older value, which overwrites the newer one on all peers. Two mechanisms repair that:
//
//  1. Each bridged value carries a dating.Writer, so the restorer notices the wrong order and publishes the newer value again.
//     The Writer has the version from the original site. A third-party broker has no versions,
//     so the bridge numbers its connections and their messages instead.
//  2. If an outdated value from another site remains anyway, peer B ends the bridge's connection.
//     The next connection resends all values and deletions. This also works if peer A or the other site runs release 0.6.0.
//
// Both need peer B to be of release 0.7.0 or later. A bridge that may be older is sent all values again now and then; see resends.

// errOutdated ends a connection between two sites, so that the bridge reconnects and all retained messages are sent again.
var errOutdated = &refusal{reason: bridging.ConnectAgain, text: "an outdated value has arrived from a peer that was paused or partitioned, so the bridge connects again to compare values"}

// firstResend is the pause before the first of the resends. Each pause is resendFactor times the previous one, up to lastResend.
// So an idle connection costs six resyncs on its first day, and then one a day.
const (
	firstResend  = time.Minute
	resendFactor = 4
	lastResend   = 24 * time.Hour
)

// resends schedules the resyncs for a bridge of release 0.6.0, whose site cannot repair an outdated value.
// Such a value comes from a peer that had an earlier connection, and most pauses are short. So the resyncs become rarer.
//
// A bridge of release 0.7.0 is recognized only by its lineage, so it gets them too if it has no data folder.
// The zero value schedules none.
type resends struct {
	at    time.Time
	pause time.Duration
}

func (r *resends) begin(now time.Time) { *r = resends{at: now.Add(firstResend), pause: firstResend} }

// take reports whether a resync is due, and then schedules the next. None is due until the previous one, last, is done.
func (r *resends) take(now time.Time, last *comparison) bool {
	if r.at.IsZero() || now.Before(r.at) || !last.done() {
		return false
	}
	r.pause = min(resendFactor*r.pause, lastResend)
	r.at = now.Add(r.pause)
	return true
}

// valueOrder is the state that prevents an older retained message from a bridge from overwriting a newer one.
type valueOrder struct {
	// reconnect ends the bridge's connection, so that the bridge connects again.
	reconnect func(error)
	// writer numbers the retained messages from a third-party broker, which has no versions of its own.
	// It is zero if the remote broker is a hearsay peer.
	writer dating.Writer
}

// orderByConnection gives this connection a higher number than all earlier connections of the bridge.
// Retained messages from a third-party broker have no versions, so they are ordered by this number.
//
// Each connection overwrites one retained record, and uses that record's next version as its number.
// So the number grows even after a failover to a peer whose clock is behind.
func (in *siteIngress) orderByConnection(ctx context.Context) {
	s := in.gate
	topic := bridgeTopics + sessions.Hash(in.bridge) + "/connection"
	s.onLoop(func(now time.Time) {
		in.order.writer = dating.Writer{Client: dating.Hash(topic), Since: s.nextVersion(now, topic), Began: s.core.Log.Instant(now)}
	})
	// Ignore an error. Without the record, the next connection's number comes from the wall clock alone.
	// If the cause is a full table, the node reports that itself.
	_, _ = s.post(ctx, s.recordOf(topic, []byte("1")))
}

// inOrder returns r with its writer field set, for a retained message that has arrived over a bridge.
// With that field, peers can tell which of two messages from the same site or broker is newer.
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

// repairOutdated looks for retained messages from a bridge that older ones have overwritten.
// It ends that bridge's connection, so that the bridge reconnects and resends all retained messages. Call it on each tick.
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
		value.From(errOutdated) // End the connection. If it has ended already, the next one resends the values anyway.
	}
	if forgotten > 0 {
		log.Info("bridge: this peer no longer watches its oldest bridged topics for outdated values, until their bridge connects again",
			"topics", forgotten, "limit", dating.MaxOffers)
	}
}
