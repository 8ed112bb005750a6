package journal

import (
	"math"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestACopyShowsAValueThatThisPeerNeverHadToThoseWhoExpectIt(t *testing.T) {
	for age, expected := range map[time.Duration]bool{time.Second: true, time.Hour: false} {
		p := firstPeer(t)
		live, history := p.tail(), &cursor{at: p, reader: p.History(true)}
		head := wire.Head{Topic: "door", Version: 1, Of: wire.Source{Origin: anna, Seq: 7, Name: "anna", Age: age}}
		p.send(ben, head, "open")
		p.send(ben, head, "open")
		p.send(ben, wire.Head{}, "next")
		live.want(map[bool]string{true: "open, next", false: "next"}[expected])
		list := p.Read(&history.reader, nil, 1)
		if len(list) != 1 || list[0].ID() != wire.MessageID(anna, 7) || list[0].Context.Valid() || !list[0].Published.Equal(p.wall().Add(-age)) {
			t.Fatalf("a reader of history gets %+v", list)
		}
		history.position.Advance(&list[0])
		if history.want("next"); history.position.Has(anna) || !history.position.Has(ben) || p.Traffic() != uint64(len("next")+EntryBytes) {
			t.Errorf("its position is %+v, and the traffic %d", history.position, p.Traffic())
		}
	}
}

// dueTopics are those of the copies that are due.
func (p *peer) dueTopics(h Horizon) string {
	var topics []string
	due := p.DueValues(h)
	for body, ok := p.AppendCopy(nil, &due); ok; body, ok = p.AppendCopy(nil, &due) {
		topics = append(topics, strings.Fields(string(body))[0])
	}
	return strings.Join(topics, " ")
}

func TestAValueIsDueForACopyBeforeTheLogLosesIt(t *testing.T) {
	p := firstPeer(t)
	if _, some := p.OldestCarried(); some {
		t.Error("it carries values before it has any")
	}
	p.set(anna, "old", 1, "x")
	began := p.wall()
	p.wait(time.Minute)
	p.set(ben, "new", 1, "x")
	const ample = math.MaxInt32
	want := func(why string, h Horizon, topics string) {
		t.Helper()
		if got := p.dueTopics(h); got != topics {
			t.Errorf("%s: %q are due, want %q", why, got, topics)
		}
	}
	want("both are young", Horizon{time.Minute + 1, ample}, "")
	if oldest, some := p.OldestCarried(); !some || !oldest.Equal(began) {
		t.Errorf("the oldest was carried at %v", oldest)
	}
	want("by age", Horizon{time.Minute, ample}, "@old")
	p.wait(time.Minute)
	p.copyValue(anna, "old")
	want("it was copied", Horizon{time.Minute + 1, ample}, "")
	p.wait(time.Minute)
	for range 100 {
		p.send(anna, wire.Head{Topic: "event"}, strings.Repeat(".", 1000))
		p.send(flash, wire.Head{Topic: "event"}, strings.Repeat(".", 9000))
	}
	if traffic := p.Traffic(); traffic < 100*1064 || traffic > 100*1100 {
		t.Errorf("the traffic is %d", traffic)
	}
	want("little has followed", Horizon{time.Hour, p.Bytes}, "")
	want("by bytes", Horizon{time.Hour, p.Bytes - p.store.memory.chunks[0].weight() - p.store.memory.chunks[1].weight()}, "@new")
	p.Forget(p.OriginOf(Publisher(anna)))
	want("its carrier is forgotten", Horizon{time.Hour, ample}, "@old")
	p.send(self, wire.Head{}, "it takes the slot")
	want("another has its slot", Horizon{time.Hour, ample}, "@old")
}
