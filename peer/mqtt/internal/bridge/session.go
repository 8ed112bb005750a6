package bridge

import (
	"fmt"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/mqtt/internal/transport"
)

// This file says what an outage means for the messages. A broker may keep the bridge's session for
// less time than the bridge asks for, and drops the incoming messages with it.

const shortSessionRemedy = "raise the broker's session expiry above your longest outage"

// A consumer group reads a new filter from the time when it is added, so nothing waits for the
// filters of a peer that the group refuses. A new group reads the whole log.
const (
	mismatchOutlook = "messages that match only this peer's filters will not cross, and may stay behind after the filters are corrected"
	mismatchRemedy  = "to send them, give this peer its own --bridge-id, or give all peers the same --bridge-out and a new --bridge-name, which sends the whole log"
)

// sessionLimit returns how long the far end keeps the bridge's session after the connection. It is
// nil if the far end keeps it for as long as the bridge has asked, or if the bridge needs none.
func (c *bridgeConnection) sessionLimit() *time.Duration {
	seconds := c.line.connack.Properties.Number(packet.SessionExpiry, transport.MaxExpiry)
	if seconds >= transport.MaxExpiry || !c.bridge.report.receives {
		return nil
	}
	return new(time.Duration(seconds) * time.Second)
}

// mayHaveOutlasted reports whether the outage before this connection may have been longer than limit.
// Its length is unknown if this peer has not had the previous connection.
func (c *bridgeConnection) mayHaveOutlasted(limit time.Duration) bool {
	// The far end may have noticed the outage earlier than the bridge, by up to its keep-alive timeout.
	return c.endedAt.IsZero() || time.Since(c.endedAt)+bridgeKeepAlive*3/2 >= limit
}

// limitSession notes the limit of a new connection. It warns at the first one, and if the limit changes.
func (r *bridgeReport) limitSession(limit *time.Duration) {
	r.mu.Lock()
	r.sessionLimit = limit
	r.mu.Unlock()
	var text string
	if limit != nil {
		text = fmt.Sprintf("the far end keeps the bridge's session for only %v, so a longer outage loses incoming messages", *limit)
	}
	if text == r.warnedLimit {
		return
	}
	r.warnedLimit = text
	r.shortSession.Set(text, shortSessionRemedy)
	if limit != nil {
		r.logWarning(warningOf(doctor.BridgeSession, text, shortSessionRemedy))
	}
}

// sessionIsOver reports whether the outage has outlasted the session. The caller must hold r.mu.
func (r *bridgeReport) sessionIsOver() bool {
	return r.state == bridgeDown && r.isSessionLimited() && time.Since(r.since) >= *r.sessionLimit
}

func (r *bridgeReport) isSessionLimited() bool { return r.receives && r.sessionLimit != nil }

// outlook says what happens to messages while the bridge is down. The caller must hold r.mu.
func (r *bridgeReport) outlook() string {
	var incoming string
	switch {
	case r.mismatched:
		return mismatchOutlook
	case !r.receives:
		return "messages wait in the log"
	case r.sessionIsOver():
		incoming = fmt.Sprintf("incoming messages are lost, since the far end keeps the session for only %v", *r.sessionLimit)
	case r.isSessionLimited():
		incoming = fmt.Sprintf("incoming messages are lost once the outage has lasted %v", *r.sessionLimit)
	case r.sends:
		return "messages wait in the log and at the far end"
	default:
		return "messages wait at the far end"
	}
	if r.sends {
		return "outgoing messages wait in the log, but " + incoming
	}
	return incoming
}

func (r *bridgeReport) outlookNow() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.outlook()
}

// outageRemedy is the remedy for a bridge that is down. The caller must hold r.mu.
func (r *bridgeReport) outageRemedy() string {
	if r.mismatched {
		return mismatchOutlook + "; " + mismatchRemedy
	}
	if r.isSessionLimited() {
		return "fix that soon: " + r.outlook()
	}
	return "fix that before the retention time ends; until then " + r.outlook()
}
