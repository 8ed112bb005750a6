package wills

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"
)

func TestOnlyTheLatestDueRetainedWillCoversATopic(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		s := newScene(t)
		var latest uint64
		for _, since := range rapid.Permutation([]uint64{1, 2, 3, 4}).Draw(r, "connections") {
			keep := rapid.Bool().Draw(r, "retained")
			connected := rapid.Bool().Draw(r, "connected")
			record := s.record(fmt.Sprint("client-", since), since, "there", func(record *Record) {
				record.Will.Keep = keep
				// Equal wills would count as those of one device.
				record.Will.Text = fmt.Append(nil, "offline ", since)
			})
			if connected {
				s.sight.Arrived(record.Connection)
			}
			if keep && !connected {
				latest = max(latest, since)
			}
		}
		s.Advance(s.now, s.sight)
		s.Advance(s.now.Add(Grace), s.sight)
		var got uint64
		if e := s.Cover("state"); e != nil {
			got = e.Since
		}
		if got != latest {
			r.Errorf("the will of connection %d covers the topic, want that of %d", got, latest)
		}
	})
}
