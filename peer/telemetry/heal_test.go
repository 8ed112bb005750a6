package telemetry

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/wire"
)

// heals tells the heal spans of these events: outcome, start and end in milliseconds, and events.
func heals(t *testing.T, events ...overlay.Event) (told []string) {
	t.Helper()
	r := NewRecorder(me)
	for i := range events {
		r.Overlay(&events[i])
	}
	since := func(ns uint64) int64 { return time.Unix(0, int64(ns)).Sub(t0).Milliseconds() }
	for _, s := range r.Spans().ScopeSpans[0].Spans {
		if s.Name != nameHeal {
			continue
		}
		a := values(s.Attributes)
		line := fmt.Sprintf("%s %d-%d silent %v", a["hearsay.outcome"], since(s.StartTimeUnixNano), since(s.EndTimeUnixNano), a["hearsay.silent_ms"])
		for _, e := range s.Events {
			line += fmt.Sprintf(", %s %d", e.Name, since(e.TimeUnixNano))
		}
		if n, ok := a["hearsay.failed_dials"]; ok {
			line += fmt.Sprintf(", %d failed", n)
		}
		if a["hearsay.explanation"] == nil || wire.TraceID(s.TraceId) != ids(2, 1).Trace {
			t.Errorf("%s has no explanation, or is in another trace", line)
		}
		told = append(told, line)
	}
	return told
}

func TestAHealLastsFromTheLastSignOfLifeToTheNewLink(t *testing.T) {
	const other = wire.ID("55550000000000000000000000000001")
	lost := overlay.Event{Kind: overlay.Lost, Start: at(3000), End: at(3000), Conn: 7, Peer: theirID, Addr: theirAddr, Reason: wire.ReasonTimeout}
	healed := func(outcome string, end int) overlay.Event {
		return overlay.Event{Kind: overlay.Healed, LastHeard: at(0), Start: at(3000), End: at(end), Context: ids(2, 1), Conn: 7, Peer: theirID, Addr: theirAddr, Outcome: outcome}
	}
	handshake := func(kind overlay.EventKind, peer wire.ID, outcome string, end int) overlay.Event {
		addr := netip.MustParseAddrPort("172.18.0.9:49153")
		return overlay.Event{Kind: kind, Start: at(end - 1), End: at(end), Context: ids(3, 1), Conn: 8, Peer: peer, Addr: addr, Outcome: outcome}
	}
	const saturated = "saturated 0-3000 silent 3000, last-heard 0, lost 3000"
	const relinked = "relinked 0-20000 silent 3000, last-heard 0, lost 3000, linked 20000, "
	for name, test := range map[string]struct {
		events []overlay.Event
		want   []string
	}{
		"replaced at once": {
			[]overlay.Event{lost, handshake(overlay.Dialled, other, "linked", 3005), healed("linked", 3005), handshake(overlay.Dialled, other, "linked", 4000)},
			[]string{"linked 0-3005 silent 3000, last-heard 0, lost 3000, linked 3005"},
		},
		"the lost peer comes back": {
			[]overlay.Event{lost, healed("saturated", 3000), handshake(overlay.Dialled, theirID, "failed", 5000),
				handshake(overlay.Accepted, theirID, "linked", 20000), handshake(overlay.Dialled, other, "linked", 21000)},
			[]string{saturated, relinked + "1 failed"},
		},
		"our dial fills the slot, and another peer's does not": {
			[]overlay.Event{lost, healed("saturated", 3000), handshake(overlay.Accepted, other, "linked", 9000), handshake(overlay.Dialled, other, "linked", 20000)},
			[]string{saturated, "relinked 0-20000 silent 3000, last-heard 0, lost 3000, linked 9000, linked 20000, 0 failed"},
		},
		"any link ends being alone": {
			[]overlay.Event{lost, healed("alone", 3000), handshake(overlay.Accepted, other, "linked", 20000)},
			[]string{"alone 0-3000 silent 3000, last-heard 0, lost 3000", relinked + "0 failed"},
		},
		"an hour later it is another story": {
			[]overlay.Event{lost, healed("saturated", 3000), handshake(overlay.Dialled, theirID, "linked", 3_600_000)},
			[]string{saturated},
		},
	} {
		if got := heals(t, test.events...); !slices.Equal(got, test.want) {
			t.Errorf("%s: the heals are\n%q, want\n%q", name, got, test.want)
		}
	}
}
