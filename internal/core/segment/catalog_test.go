package segment

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/wire"
)

// failer is a test, or a case of a property.
type failer interface{ Fatalf(string, ...any) }

// smallLog is a folder with indexes whose segments have about a dozen messages.
type smallLog struct {
	*Saver
	t              failer
	cfg            LogConfig
	files, indexes *fakeDisk
	now            time.Time
	saved          map[wire.Origin][]Record // by number
	restored       []Record
}

func newSmallLog(t failer) *smallLog {
	l := &smallLog{t: t, files: newFakeDisk(), indexes: newFakeDisk(), now: savedDay, saved: map[wire.Origin][]Record{}}
	l.cfg = LogConfig{Retain: savedWeek, Bytes: 1 << 20, BlockBytes: 32}
	l.start()
	return l
}

func (l *smallLog) start() {
	l.cfg.Indexes = l.indexes
	l.restored = nil
	var err error
	l.Saver, err = OpenLog(l.files, l.cfg, l.now, rand.New(rand.NewPCG(1, uint64(l.files.syncs))), func(r *Record) { l.restored = append(l.restored, *r) })
	if err != nil {
		l.t.Fatalf("%v", err)
	}
}

func (l *smallLog) step() {
	if err := l.Step(l.now, true); err != nil {
		l.t.Fatalf("%v", err)
	}
}

func smallOrigin(i int) wire.Origin { return wire.NewOrigin(savedOrigin.ID(), uint64(i+1)) }

// next returns the next message of an origin, which is published after a pause.
func (l *smallLog) next(origin wire.Origin, pause time.Duration, topic string) *Record {
	before := l.now
	if list := l.saved[origin]; len(list) > 0 {
		before = list[len(list)-1].Published
	}
	l.now = l.now.Add(pause)
	r := Record{Origin: origin, Name: "anna", Seq: uint64(len(l.saved[origin]) + 1), Published: l.now, Before: before}
	r.Body = fmt.Appendf(topicBody(topic), "%0100d", r.Seq)
	l.saved[origin] = append(l.saved[origin], r)
	return &l.saved[origin][r.Seq-1]
}

// fill saves so many messages of one origin, a second apart.
func (l *smallLog) fill(count int, change func(*Record)) {
	for range count {
		r := l.next(smallOrigin(0), time.Second, "a")
		if change != nil {
			change(r)
		}
		l.Add(AppendRecord(nil, r))
		l.step()
	}
	l.now = l.now.Add(time.Second)
}

// scatter saves messages of some origins in any order. Some are saved twice, and some never. It returns those that are saved.
func (l *smallLog) scatter(t *rapid.T) map[wire.Origin]map[uint64]bool {
	var pieces [][]Record
	for range rapid.IntRange(4, 14).Draw(t, "pieces") {
		origin := smallOrigin(rapid.IntRange(0, 2).Draw(t, "origin"))
		topic := rapid.SampledFrom([]string{"a/x", "b"}).Draw(t, "topic")
		pause := rapid.SampledFrom([]time.Duration{time.Second, 0}).Draw(t, "pause")
		var piece []Record
		for range rapid.IntRange(1, 8).Draw(t, "messages") {
			piece = append(piece, *l.next(origin, pause, topic))
		}
		if rapid.Bool().Draw(t, "newest first") {
			slices.Reverse(piece)
		}
		for range rapid.SampledFrom([]int{1, 1, 1, 2, 0}).Draw(t, "copies") {
			pieces = append(pieces, piece)
		}
	}
	has := map[wire.Origin]map[uint64]bool{smallOrigin(0): {}, smallOrigin(1): {}, smallOrigin(2): {}}
	for _, piece := range rapid.Permutation(pieces).Draw(t, "order") {
		for _, r := range piece {
			l.Add(AppendRecord(nil, &r))
			has[r.Origin][r.Seq] = true
		}
		l.step()
	}
	l.now = l.now.Add(time.Second)
	return has
}

func (l *smallLog) stocks() map[wire.Origin]Stock {
	parts := map[wire.Origin][]*Part{}
	for _, x := range l.Saver.Catalog().Extents {
		x.AddTo(parts)
	}
	stocks := map[wire.Origin]Stock{}
	for origin, list := range parts {
		stocks[origin] = Stock{}.Update(list, nil, math.MinInt64)
	}
	return stocks
}

func TestTheCatalogSaysHowFarItsLimitReachesBack(t *testing.T) {
	l := newSmallLog(t)
	l.fill(100, nil)
	each := int64(len(l.saved[smallOrigin(0)][0].Body) + Overhead)
	ago := func(at int64) int64 { return int64(l.now.Sub(time.Unix(0, at)).Seconds()) } // as many messages
	if c := l.Catalog(); c.Horizon != math.MinInt64 || c.Weight < 100*each || c.Weight > 110*each {
		t.Errorf("with room to spare it has %+v", c)
	}
	l.SetLimit(60 * each)
	l.step()
	c := l.Catalog()
	const segment = 12 // messages. The open one has no ages yet
	for what, got := range map[string][2]int64{"horizon": {ago(c.Horizon), 60}, "brink": {ago(c.Brink), 52}, "halfway": {ago(c.Halfway), 30}} {
		if got[0] < got[1] || got[0] > got[1]+segment {
			t.Errorf("%s: %d messages back, want %d", what, got[0], got[1])
		}
	}
	l.SetLimit(60 * each)
	if l.step(); l.Catalog() != c || c.Limit != 60*each {
		t.Error("the catalog changes for nothing")
	}
	l.Add(AppendRecord(nil, &Record{Note: true, Published: l.now}))
	if l.step(); l.Catalog() != c {
		t.Error("a note changes the catalog")
	}
	l.Add(AppendRecord(nil, l.next(smallOrigin(1), 0, "a")))
	l.step()
	if next := l.Catalog(); next == c || next.Horizon < c.Horizon || next.Halfway < c.Halfway {
		t.Errorf("after %+v comes %+v", c, next)
	}
	if files := len(l.indexes.files); files > len(c.Extents)+1 || len(c.Extents) > 10 {
		t.Errorf("%d indexes are left for %d segments", files, len(c.Extents))
	}
}

func TestAStartLeavesOutExactlyWhatHasExpired(t *testing.T) {
	for _, expired := range []uint64{0, 1, 20, 59, 60} {
		l := newSmallLog(t)
		l.fill(60, nil)
		l.indexes.files["00000099-0000000000000000.v1.idx0"] = new(fakeFile)
		l.indexes.files["notes.txt"] = new(fakeFile)
		l.now = savedDay.Add(savedWeek + time.Duration(expired+1)*time.Second)
		l.start()
		c := l.Catalog()
		kept := l.stocks()[smallOrigin(0)].Update(nil, nil, l.catalog.since)
		if c.Expired != int(expired) || c.Gone[smallOrigin(0)].Last != expired || kept.Count(1, 60) != 60-expired {
			t.Errorf("%d have expired, and it says %d and %v, and keeps %v", expired, c.Expired, c.Gone, kept.Runs)
		}
		if l.indexes.files["notes.txt"] == nil || l.indexes.files["00000099-0000000000000000.v1.idx0"] != nil {
			t.Error("it deletes a foreign file, or keeps a stale index")
		}
		if l.fill(1, nil); l.Saver.Catalog().Expired != 0 || l.Saver.Catalog().Gone != nil {
			t.Error("a later catalog has the counts of the start")
		}
		l.cfg.Retain *= 2
		if l.start(); l.stocks()[smallOrigin(0)].Count(1, 61) != 61 {
			t.Errorf("with a longer retention it has %v", l.stocks())
		}
		for range 2 {
			l.now = l.now.Add(2 * l.cfg.Retain)
			l.step()
		}
		if left := l.Saver.Catalog().Extents; len(left) > 0 || len(l.indexes.files) > 1 {
			t.Errorf("%d segments and %d other files outlast the retention", len(left), len(l.indexes.files))
		}
	}
}

func TestAStartRestoresTheNewestIDsOfEachKindAndFewOthers(t *testing.T) {
	l := newSmallLog(t)
	l.fill(200, func(r *Record) { r.Key = fmt.Sprint([]string{"sender", "\x00import"}[r.Seq/100%2], r.Seq) })
	for _, keys := range [][keyKinds]int{{30, 0}, {0, 60}, {1, 1}} {
		l.cfg.Keys = keys
		l.start()
		var has [keyKinds][]uint64
		for _, r := range l.restored {
			has[keyKind(r.Key)] = append(has[keyKind(r.Key)], r.Seq)
		}
		for kind, newest := range [keyKinds]uint64{99, 199} {
			for seq := newest; seq > newest-uint64(keys[kind]); seq-- {
				if !slices.Contains(has[kind], seq) {
					t.Errorf("with room for %v it lacks the id of message %d", keys, seq)
				}
			}
			if len(has[kind]) > keys[kind]+36 { // three segments
				t.Errorf("with room for %v it reads %d ids of kind %d", keys, len(has[kind]), kind)
			}
		}
	}
	first := l.files.files[l.files.names()[0]]
	first.data[len(first.data)-1] ^= 1
	l.cfg.Keys = [keyKinds]int{200, 200}
	if l.start(); !l.Found().NewDamage {
		t.Error("damage among the ids is not found")
	}
}

// unreadableDisk fails each read.
type unreadableDisk struct {
	Disk
	err error
}

func (d unreadableDisk) ReadAt(string, []byte, int64) (int, error) { return 0, d.err }

func TestASuspectSegmentIsReadAgainUntilItsStateIsCertain(t *testing.T) {
	for name, c := range map[string]struct {
		fault   func(l *smallLog, name string)
		takes   time.Duration
		lost    bool
		missing int
	}{
		"it is sound":       {fault: func(*smallLog, string) {}},
		"a bit has flipped": {fault: func(l *smallLog, name string) { l.files.files[name].data[200] ^= 1 }, lost: true},
		"it was deleted":    {fault: func(l *smallLog, name string) { delete(l.files.files, name) }, lost: true, missing: 1},
		"it is unreadable":  {fault: func(l *smallLog, _ string) { l.disk = unreadableDisk{l.files, errDisk} }, lost: true, takes: (readTries - 1) * RetryInterval},
		"no descriptors":    {fault: func(l *smallLog, _ string) { l.disk = unreadableDisk{l.files, syscall.EMFILE} }, takes: 10 * RetryInterval},
	} {
		for _, which := range []string{"closed", "open"} {
			l := newSmallLog(t)
			l.fill(15, nil)
			x := l.Saver.Catalog().Extents[map[string]int{"open": 1}[which]]
			c.fault(l, x.Name)
			began := l.now
			l.Recheck(x)
			l.Recheck(x)
			for l.step(); l.Status().Rechecks == 0; l.step() {
				if !l.Deadline().After(l.now) || l.now.Sub(began) > time.Minute {
					t.Fatalf("%s, %s: at %v the deadline is %v", name, which, l.now, l.Deadline())
				}
				l.now = l.now.Add(RetryInterval / 2)
				if l.now.Sub(began) == 10*RetryInterval {
					l.disk = l.files
				}
			}
			took := l.now.Sub(began)
			l.disk = l.files
			l.Recheck(x) // it has left the catalog, so this does nothing
			l.fill(1, nil)
			s, has := l.Status(), l.stocks()[smallOrigin(0)]
			if took != c.takes || s.Rechecks != 1 || s.MissingSegments != c.missing || (s.DamagedBytes > 0) != (c.lost && c.missing == 0) {
				t.Errorf("%s, %s: after %v the status is %+v", name, which, took, s)
			}
			if (has.Count(1, 15) < 15) != c.lost || !has.Has(16) {
				t.Errorf("%s, %s: it has %v", name, which, has.Runs)
			}
			for _, x := range l.Saver.Catalog().Extents {
				if sound := NewPager(l.files, l.indexes).Verify(x); !sound && !c.lost || sound && x.unreadable {
					t.Errorf("%s, %s: %s is sound: %t", name, which, x.Name, sound)
				}
			}
		}
	}
}

func TestAStartReadsTheNewestSegmentsAndThoseWhoseValuesAreNotReleased(t *testing.T) {
	l := newSmallLog(t)
	want := func(why, pattern string, held uint64) {
		t.Helper()
		l.now = l.now.Add(time.Second)
		l.start()
		got := ""
		for _, x := range l.Saver.Catalog().Extents {
			got += map[bool]string{false: "r", true: "-"}[x.Unread]
		}
		if got != pattern || l.Pinned() != held {
			t.Errorf("%s: it reads %s, want %s; segment %d is held, want %d", why, got, pattern, l.Pinned(), held)
		}
	}
	for _, body := range []string{"text", "@a $keep=1 ~", "text", "@b $keep=1 ~", "text", "@c $keep=1 ~"} {
		l.fill(1, func(r *Record) { r.Body = append([]byte(body), make([]byte, 3000)...) }) // a whole segment
	}
	want("at first", "-r-rrr", 4)
	l.Release(3)
	l.step()
	want("after too early a release", "-r-rrr", 4)
	l.Release(4)
	l.step()
	want("after the release", "----rr", 0)
	restored := 0
	l.RestoreValues(func(*Record) { restored++ })
	if restored != 2 || l.Pinned() != 4 {
		t.Errorf("without the files of values it restores %d, and holds segment %d", restored, l.Pinned())
	}
	want("after their loss", "-r-rrr", 4)
}

func TestASegmentThatReadersFailOnTwiceKeepsItsIndexInMemory(t *testing.T) {
	l := newSmallLog(t)
	l.fill(15, nil)
	for _, filed := range []bool{true, false} {
		l.Recheck(l.Saver.Catalog().Extents[0])
		if l.step(); (len(l.indexes.files) == 1) != filed || (l.Saver.Catalog().Extents[0].table == nil) != filed {
			t.Errorf("it has %d indexes", len(l.indexes.files))
		}
	}
}

func TestASuspectSegmentThatHasLeftIsNotReadAgain(t *testing.T) {
	l := newSmallLog(t)
	l.fill(100, nil)
	first := l.Saver.Catalog().Extents[0]
	l.Recheck(first)
	l.SetLimit(4096)
	l.step()
	if s := l.Status(); s.Rechecks > 0 || s.MissingSegments > 0 || slices.Contains(l.Saver.Catalog().Extents, first) || len(l.catalog.suspects) > 0 {
		t.Errorf("the status is %+v", s)
	}
}

func TestABlockEndsWithTheRecordThatFillsIt(t *testing.T) {
	x := newIndexer(250)
	var ends []uint64
	for seq := uint64(1); seq <= 7; seq++ {
		if at := int64(seq) * 100; x.add(savedMessage(seq, savedDay), block{at, at + 100}) {
			ends = append(ends, seq)
		}
	}
	if !slices.Equal(ends, []uint64{3, 6}) || !slices.Equal(x.table.blocks, []block{{100, 400}, {400, 700}}) {
		t.Errorf("the blocks %v end with %v", x.table.blocks, ends)
	}
}
