package doctor

import (
	"net/netip"
	"slices"
	"time"

	"hearsay/peer/wire"
)

const (
	// flapLosses is how many links must break, one after the other. Two can be bad luck.
	flapLosses = 3
	// flapWithin is the longest time between two losses of a series. After so long without a loss, the warning ends.
	flapWithin = time.Minute
	// maxLosses is how many losses are remembered. One more takes the place of the oldest.
	maxLosses = 64
)

// Loss is the end of a link.
type Loss struct {
	Peer     wire.ID
	Name     string
	Addr     netip.AddrPort
	Reason   wire.Reason
	Up, Down time.Time
	Missing  uint64 // messages that this peer knew of and lacked at that time
	Received uint64 // messages that it had received since its start
}

// Flaps notices links that come and go. The zero value has seen none.
//
// A series is made of links of which each came up after the one before had broken, so neighbors that fail together are none.
// Its links lead to one process, or else this peer has waited for messages all along and got none.
type Flaps struct {
	losses []Loss // the oldest first
	last   Loss   // of the newest series that was long enough
	stuck  bool   // that series brought no message
}

// Broke reports whether a link that ended for this reason counts: neither side chose to end it.
func Broke(reason wire.Reason) bool {
	return reason == wire.ReasonTimeout || reason == wire.ReasonSlow || reason == wire.ReasonReset || reason == wire.ReasonEOF
}

// Lost notes the end of a link.
func (f *Flaps) Lost(l Loss) {
	if !Broke(l.Reason) {
		return
	}
	samePeer := f.series(l, func(earlier *Loss) bool { return earlier.Peer == l.Peer })
	// Neighbors that are restarted one after the other end with eof or reset, and say nothing about our own path.
	silent := func(l *Loss) bool { return l.Reason == wire.ReasonTimeout && l.Missing > 0 }
	stuck := silent(&l) && f.series(l, func(earlier *Loss) bool { return silent(earlier) && earlier.Received == l.Received })
	if samePeer || stuck {
		f.last = l
		f.stuck = stuck
	}
	if len(f.losses) == maxLosses {
		f.losses = slices.Delete(f.losses, 0, 1)
	}
	f.losses = append(f.losses, l)
}

// series reports whether next ends a long enough series of losses that match.
func (f *Flaps) series(next Loss, matches func(*Loss) bool) bool {
	length := 1
	for _, earlier := range slices.Backward(f.losses) {
		if matches(&earlier) && !next.Up.Before(earlier.Down) && next.Down.Sub(earlier.Down) < flapWithin {
			length++
			next = earlier
		}
	}
	return length >= flapLosses
}

// Explain returns the finding, while links come and go.
func (f *Flaps) Explain(now time.Time) (Finding, bool) {
	l := &f.last
	if l.Down.IsZero() || now.Sub(l.Down) >= flapWithin {
		return Finding{}, false
	}
	what := "links come and go"
	if f.stuck {
		what += " without progress, and the messages that this peer waits for do not arrive"
	}
	remedy := "run `peer doctor` on both machines; look for a path that drops large frames (compare the MTU along it), for packet loss, and for a peer that is starved of CPU"
	if l.Reason == wire.ReasonReset || l.Reason == wire.ReasonEOF {
		remedy = "read that peer's log, and look for a firewall, NAT or proxy that cuts connections"
	}
	lasted := l.Down.Sub(l.Up).Round(100 * time.Millisecond)
	return problem(Flapping, "%s: the last one, to %s at %s, ended after %v with the reason %s", what, l.Name, l.Addr, lasted, l.Reason).withRemedy("%s", remedy), true
}
