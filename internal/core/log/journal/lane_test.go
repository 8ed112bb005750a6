package journal

import (
	"maps"
	"math"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestTransientMessagesComeInTurnAndMoveNoPosition(t *testing.T) {
	p := firstPeer(t)
	lanes := func(c *cursor) *cursor {
		c.reader.Transient()
		c.want("")
		return c
	}
	early, without := lanes(p.tail()), p.tail()
	p.FollowClock(time.Hour)
	p.send(flash, wire.Head{Topic: "a"}, "first")
	late, filtered, raw, bounded := lanes(p.tail()), lanes(p.tail().narrow(false, "b")), p.tail(), p.tail()
	raw.reader.Raw()
	p.Until(&bounded.reader, p.wall().Add(time.Hour+time.Second))
	lanes(raw)
	lanes(bounded)
	feed := p.tail()
	feed.reader.Refilter(filtersOf("a"), nil)
	lanes(feed).reader.Refilter(filtersOf("hidden"), filtersOf("a"))

	p.send(flash, wire.Head{Topic: "a"}, "second")
	p.send(flash, wire.Head{Topic: "hidden", Hidden: true}, "hidden")
	p.wait(2 * time.Second)
	p.send(flash, wire.Head{Topic: "b"}, "third")
	p.send(anna, wire.Head{}, "event")
	p.send(anna, wire.Head{}, "more")
	if got := early.read(1); got != "event, first" || early.reader.AtEnd() {
		t.Errorf("with room for one it gets %q", got)
	}
	early.want("more, second, third")
	without.want("event, more")
	late.want("event, more, second, third")
	filtered.want("third")
	raw.want("event, more, second, hidden, third")
	bounded.want("second")
	feed.want("hidden")
	if ends := p.Ends(); early.position.Has(flash) || !maps.Equal(ends, map[wire.Origin]uint64{anna: 2, flash: 4}) {
		t.Errorf("the position has %v, and the ends are %v", early.position.marks, ends)
	}

	p.send(flash, wire.Head{}, "lost")
	p.lane.Expire(p.clock.now() + 1)
	p.FollowClock(time.Minute)
	p.send(flash, wire.Head{}, "next")
	list := p.Read(&early.reader, nil, math.MaxInt)
	if len(list) != 1 || !list[0].Transient || list[0].TransientMissed != 1 || list[0].Missed != 0 || list[0].Published.Sub(p.wall()) != time.Minute {
		t.Errorf("after a loss it gets %+v", list)
	}
	if early.reader.TransientMissed() != 1 || early.reader.Missed() != 0 || without.reader.TransientMissed() != 0 {
		t.Errorf("it has missed %d transient messages, and %d others", early.reader.TransientMissed(), early.reader.Missed())
	}
}

func TestEarlierMessagesAreTheLastOfTheirPublisherThatMatch(t *testing.T) {
	for _, id := range []wire.Origin{anna, flash} {
		p := firstPeer(t)
		p.set(ben, "a/value", 1, "of another")
		for _, topic := range []string{"a/1", "a/2", "b", "", "a/3"} {
			p.send(id, wire.Head{Topic: topic}, topic)
		}
		p.copyValue(id, "a/value")
		p.send(id, wire.Head{Topic: "a/4"}, "a/4")
		for most, want := range map[int]string{0: "", 2: "a/2, a/3", 9: "a/1, a/2, a/3"} {
			list := p.Earlier(&Message{Origin: id, Seq: 7}, filtersOf("a/#")[0], most)
			if textsOf(list) != want || most > 0 && (list[0].Transient != (id == flash) || !list[0].Published.Equal(p.wall())) {
				t.Errorf("at most %d are %+v, want %q", most, list, want)
			}
		}
	}
}
