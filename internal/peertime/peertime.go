// Package peertime dates the changes that a peer's status reports.
package peertime

import "time"

// maxDisagreement is how far a peer's clock may differ from the reader's estimate. It allows for a slow answer on a busy machine.
const maxDisagreement = time.Second

// Of returns when a change happened. A status gives both its time by the peer's clock, which is reported, and its age, from
// which the reader has made an estimate. The estimate is wrong by the delay of the request, which is often longer than a whole
// recovery. So the reported time wins, unless it is absent or the two clocks evidently differ.
func Of(reported, estimate time.Time) time.Time {
	if reported.IsZero() || reported.Sub(estimate).Abs() > maxDisagreement {
		return estimate
	}
	return reported
}
