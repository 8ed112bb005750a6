package values

import (
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestTheTextsOfStampsCompareAsTheStampsDo(t *testing.T) {
	ben := wire.Origin(strings.Repeat("b", wire.IDLen))
	var stamps []Stamp
	for _, version := range []uint64{1, 9, 16, wire.MaxVersion} {
		for _, origin := range []wire.Origin{anna, anna + "0", ben + ".1f", ben + ".2"} {
			for _, seq := range []uint64{2, 16, wire.MaxSeq} {
				stamps = append(stamps, Stamp{version, origin, seq, false}, Stamp{version, origin, seq, true})
			}
		}
	}
	for i, a := range stamps {
		for j, b := range stamps {
			if a.Beats(b) != (i > j) || (a.String() > b.String()) != (i > j) {
				t.Fatalf("%v and %v are in the wrong order", a, b)
			}
		}
	}
}

// Programs store the text, and peers of other releases compare the hash.
func TestAStampsTextAndHashNeverChange(t *testing.T) {
	for _, c := range []struct {
		stamp Stamp
		text  string
		hash  uint64
	}{
		{Stamp{255, anna, 17, false}, "00000000000000ff-" + string(anna) + "-0000000000000011", 0xb5da4fc4ec5bf6f5},
		{Stamp{255, anna, 17, true}, "00000000000000ff-" + string(anna) + "-0000000000000011-x", 0xb1b7de3e89b2ea9f},
	} {
		if c.stamp.String() != c.text || c.stamp.hash() != c.hash {
			t.Errorf("%v has the hash %#x", c.stamp, c.stamp.hash())
		}
	}
}

func TestANewVersionBeatsTheKnownValueWhateverTheClockSays(t *testing.T) {
	for _, c := range []struct {
		name         string
		known, floor uint64
		age          time.Duration
		clock        int64
		want         uint64
	}{
		{"a right clock", 1000, 0, time.Second, 2005, 2005},
		{"a clock that is behind", 9000, 0, time.Second, 2000, 10_000},
		{"within a millisecond", 9000, 0, 0, 9000, 9001},
		{"a clock before 1970", 9000, 0, 0, -5, 9001},
		{"a floor that is ahead", 1000, 7000, 0, 2000, 7001},
		{"the highest version", wire.MaxVersion, 0, time.Second, 2000, wire.MaxVersion},
	} {
		table := tableOf(write("a", c.known, "x"))
		table.RaiseFloor(c.floor)
		if got, err := table.NextVersion(c.age, time.UnixMilli(c.clock), &wire.Head{Topic: "a"}, 1); got != c.want || err != nil {
			t.Errorf("%s: the version is %d (%v), want %d", c.name, got, err, c.want)
		}
	}
}

func TestAValueThatSeemsTooOldDoesNotPutVersionsAheadOfTheClock(t *testing.T) {
	for seems, want := range map[time.Duration]uint64{200 * time.Millisecond: 1050, time.Minute: 60_050} {
		known := write("a", 1000, "x")
		known.Head.TTL = time.Hour
		known.Published = -seems
		got, err := tableOf(known).NextVersion(50*time.Millisecond, time.UnixMilli(1050), &wire.Head{Topic: "a"}, 1)
		if got != want || err != nil {
			t.Errorf("after a value that seemed %v old on arrival, the version is %d (%v), want %d", seems, got, err, want)
		}
	}
}

func TestOnlyAnEarlierWriteOverrulesAnOwnOne(t *testing.T) {
	for setAt, want := range map[time.Duration]uint64{0: 1, time.Minute: 0, time.Hour: 0} {
		own := write("a", 1, "own")
		own.Own = true
		own.Published = time.Minute
		other := write("a", 2, "other")
		other.Published = setAt
		if got := tableOf(own, other).Stats().Overruled; got != want {
			t.Errorf("a value of %v overrules %d", setAt, got)
		}
	}
}

func TestAnOverruledValueIsListedUntilItsTopicChanges(t *testing.T) {
	for topic, want := range map[string][2]int{"price": {1, 1}, "$hearsay/reader/billing": {1, 0}, RosterTopics + "a": {0, 0}} {
		own := write(topic, 1, "own")
		own.Own = true
		own.Published = time.Minute
		table := tableOf(own, write(topic, 2, "older"))
		if got := [2]int{int(table.Stats().Overruled), len(table.StillOverruled())}; got != want {
			t.Errorf("%s: counted and listed are %v, want %v", topic, got, want)
		}
		table.Offer(time.Hour, write(topic, 3, "again"))
		if list := table.StillOverruled(); list != nil {
			t.Errorf("after a new value the list is %v", list)
		}
	}
}
