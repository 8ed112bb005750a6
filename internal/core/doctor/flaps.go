package doctor

import (
	"net/netip"
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

const (
	// flapLosses is how many links must break in a row before the peer warns. Two can be bad luck.
	flapLosses = 3
	// flapWithin is the longest time between two link losses of one series. The warning ends after this time without a loss.
	flapWithin = time.Minute
	// maxLosses is how many link losses are remembered. At the limit, the oldest is dropped.
	maxLosses = 64
)

// Loss describes a link that has ended.
type Loss struct {
	Peer     wire.ID
	Name     string
	Addr     netip.AddrPort
	Reason   wire.Reason
	Up, Down time.Time
	Missing  uint64 // how many messages this peer knew of but lacked when the link ended
	Received uint64 // how many messages this peer had received in total when the link ended
}

// Flaps detects flapping links, which repeatedly connect and break. The zero value is ready to use.
//
// Lost links form a series only if each connected after the previous one had broken. So neighbors that fail at the same time
// are not a series. In addition, either all links of the series lead to the same process, or this peer was waiting for messages
// the whole time and received none.
type Flaps struct {
	losses []Loss // the oldest first
	last   Loss   // the last loss of the newest series that reached flapLosses
	stuck  bool   // no message arrived during the series that ended with last
}

// Lost records that a link has ended.
func (f *Flaps) Lost(l Loss) {
	if !l.Reason.Broke() {
		return
	}
	samePeer := f.series(l, func(earlier *Loss) bool { return earlier.Peer == l.Peer })
	// Count only timeouts. A rolling restart of the neighbors ends links with eof or reset, and says nothing about this peer's
	// network path.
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

// series reports whether next completes a series of at least flapLosses losses for which matches is true.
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

// Explain returns a finding and true if links are currently flapping.
func (f *Flaps) Explain(now time.Time) (Finding, bool) {
	l := &f.last
	if l.Down.IsZero() || now.Sub(l.Down) >= flapWithin {
		return Finding{}, false
	}
	what := "links are flapping"
	if f.stuck {
		what += " without progress, and the messages that this peer waits for do not arrive"
	}
	remedy := "run `hearsay doctor` on both machines; look for a path that drops large frames (compare the MTU along it), for packet loss, and for a peer that is starved of CPU"
	if l.Reason == wire.ReasonReset || l.Reason == wire.ReasonEOF {
		remedy = "read that peer's log, and look for a firewall, NAT or proxy that cuts connections"
	}
	lasted := l.Down.Sub(l.Up).Round(100 * time.Millisecond)
	return problem(Flapping, "%s: the last one, to %s at %s, ended after %v with the reason %s", what, l.Name, l.Addr, lasted, l.Reason).withRemedy("%s", remedy), true
}
