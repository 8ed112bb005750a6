package segment

import (
	"encoding/binary"
	"slices"
	"strings"
	"testing"
	"time"
)

// writeIndexes completes the folder, and starts the log once so that it writes the index files.
func (l *smallLog) writeIndexes() {
	l.putCheckedTail()
	l.startAt(100)
}

func TestAnIndexRestoresTheCountsAndHoldsOfItsSegment(t *testing.T) {
	l := newSmallLog(t)
	l.files.put(headerAt(0), append(parseLocal("a1@10-3 a2@11 a4@12", 0), parseMessages("b1@20-7")...)...)
	l.writeIndexes()
	for _, fromIndex := range []bool{false, true} {
		x := l.firstExtent()
		found := l.Found().Segments[0]
		if x.Unread != fromIndex || found.Messages != 4 || x.Weight != 5*Overhead+400 {
			t.Errorf("unread is %t, with %d messages that weigh %d", x.Unread, found.Messages, x.Weight)
		}
		a, b := x.Parts[0], x.Parts[1]
		if !a.Local || a.Held != 3*time.Second || b.Local || b.Held != 7*time.Second {
			t.Errorf("unread is %t, and the parts are %+v", x.Unread, x.Parts)
		}
		l.start()
	}
}

func TestAStartScansASegmentWhoseIndexDoesNotFit(t *testing.T) {
	const week = 7 * 24 * 3600
	// An earlier release ends the head section before the last two numbers of each part.
	fromEarlierRelease := func(l *smallLog) {
		file := l.firstIndex()
		end := sectionHead + int(binary.LittleEndian.Uint32(file.data))
		head := numbers(file.data[sectionHead : end-2])
		file.data = slices.Concat(head.sealed(l.segments[0].id), file.data[end:])
	}
	claimSynced := func(more int64) func(*smallLog) {
		return func(l *smallLog) {
			h := headerAt(0)
			h.before = l.segments[0].Size - l.segments[0].Torn + more
			second := l.files.names()[1]
			third := l.files.names()[2]
			delete(l.files.files, second)
			delete(l.files.files, third)
			l.files.put(h)
			l.putCheckedTail()
		}
	}
	for name, c := range map[string]struct {
		hold    hold
		change  func(*smallLog)
		now     time.Time
		scanned bool
	}{
		"the index is intact":                  {},
		"the index is intact, with a hold":     {hold: hold{from: 1}},
		"its checksum is wrong":                {change: func(l *smallLog) { l.firstIndex().data[4] ^= 1 }, scanned: true},
		"an earlier release wrote it":          {change: fromEarlierRelease},
		"that release did not know the hold":   {hold: hold{from: 1}, change: fromEarlierRelease, scanned: true},
		"the torn end was not synced":          {change: claimSynced(0)},
		"a byte of the torn end was synced":    {change: claimSynced(1), scanned: true},
		"the newest message is before startup": {now: atSecond(20).Add(time.Millisecond + 1)},
		"it is too close to startup":           {now: atSecond(20).Add(time.Millisecond), scanned: true},
		"no message has expired":               {now: atSecond(week + 10)},
		"the oldest message has expired":       {now: atSecond(week + 10).Add(1), scanned: true},
		"all but the newest have expired":      {now: atSecond(week + 20), scanned: true},
		"all messages have expired":            {now: atSecond(week + 20).Add(1)},
	} {
		l := newSmallLog(t)
		file := l.files.put(header{opened: savedDay, run: 1, hold: c.hold}, parseMessages("a1@10 a2@20 a3@30")...)
		file.data = file.data[:len(file.data)-10] // a3 is torn
		l.writeIndexes()
		if c.change != nil {
			c.change(l)
		}
		if !c.now.IsZero() {
			l.now = c.now
		}
		l.start()
		if got := !l.firstExtent().Unread; got != c.scanned {
			t.Errorf("%s: scanned is %t", name, got)
		}
	}
}

func TestAStartReadsOnlyTheRecordsOfKeysThatTheCallerRemembers(t *testing.T) {
	const sender, imported = "key", "\x00key"
	for name, c := range map[string]struct {
		keys     [keyKinds]int
		first    [2]string // the keys of a1 and a3
		gap      int       // the size of the record between them, which has no key
		later    string    // a message in the next segment, which has a sender's key
		badIndex bool      // the section of keys in the first index file is damaged
		want     string
	}{
		"near records are read together":  {keys: [2]int{9, 0}, first: [2]string{sender, sender}, gap: blockSize - 1, want: "a1 ? a3"},
		"distant records are read apart":  {keys: [2]int{9, 0}, first: [2]string{sender, sender}, gap: blockSize, want: "a1 a3"},
		"only senders' keys are wanted":   {keys: [2]int{9, 0}, first: [2]string{sender, imported}, want: "a1"},
		"only imported keys are wanted":   {keys: [2]int{0, 9}, first: [2]string{sender, imported}, want: "a3"},
		"newer keys fill the memory":      {keys: [2]int{1, 0}, first: [2]string{sender}, later: "b1@10", want: "b1"},
		"room for one key is left":        {keys: [2]int{2, 0}, first: [2]string{sender}, later: "b1@10", want: "a1 b1"},
		"older keys take no room":         {keys: [2]int{1, 0}, first: [2]string{sender}, later: "b1@9", want: "a1 b1"},
		"a damaged index causes a scan":   {keys: [2]int{9, 0}, first: [2]string{sender}, badIndex: true, want: "a1 ? a3"},
		"an index of senders is not read": {keys: [2]int{0, 9}, first: [2]string{sender}, badIndex: true},
		"an index of imports is not read": {keys: [2]int{9, 0}, first: [2]string{imported}, badIndex: true},
	} {
		l := newSmallLog(t)
		l.cfg.Keys = c.keys
		first := parseMessages("a1@10 a3@10")
		first[0].Key = c.first[0]
		first[1].Key = c.first[1]
		l.files.put(headerAt(0), first[0], messageOfSize(1, max(c.gap, 100)), first[1])
		for _, r := range parseMessages(c.later) {
			r.Key = sender
			l.files.put(headerAt(0), r)
		}
		l.writeIndexes()
		if c.badIndex {
			index := l.firstIndex().data
			index[len(index)-1] ^= 1
		}
		l.start()
		var names []string
		for _, r := range l.restored {
			if !r.Note {
				names = append(names, nameOf(&r))
			}
		}
		if got := strings.Join(names, " "); got != c.want {
			t.Errorf("%s: it restores %q, want %q", name, got, c.want)
		}
	}
}

func TestAStartReportsTheLastExpiredRangeOfEachOrigin(t *testing.T) {
	l := newSmallLog(t)
	l.files.putMessages("a5@5 a6@6 | a6@7 | a1@1 | a9@9")
	l.writeIndexes()
	l.now = atSecond(9).Add(savedWeek)
	l.start()
	want := Run{First: 5, Last: 6, Before: nanosAt(5), Oldest: nanosAt(5), Newest: nanosAt(6)}
	if c := l.Catalog(); c.Gone[smallOrigin(0)] != want {
		t.Errorf("it reports %+v, want %+v", c.Gone, want)
	}
}

func TestAHeaderRemembersAsMuchDamageAsFitsItsField(t *testing.T) {
	const most = 255 / 4
	for damaged, wantNew := range map[int]bool{most: false, most + 1: true} {
		disk := newFakeDisk()
		for range damaged {
			disk.put(headerAt(0), &Record{Note: true, Published: savedDay}).data[0] ^= 1
		}
		startSaver(t, disk, atSecond(100)).commit(1, 1)
		disk.put(header{}) // a power cut has left an empty file
		found := startSaver(t, disk, atSecond(200)).Found()
		if remembered := len(found.Segments[damaged].header.damage) / 4; found.NewDamage != wantNew || remembered != most {
			t.Errorf("of %d damaged segments it remembers %d, and NewDamage is %t", damaged, remembered, found.NewDamage)
		}
	}
}

func TestWhatAStartHasSyncedIsReportedIfItIsLostLater(t *testing.T) {
	disk := newFakeDisk()
	file := disk.put(headerAt(0), parseMessages("a1@1 a2@2")...)
	r := startSaver(t, disk, atSecond(100))
	file.data = file.data[:len(file.data)-1]
	if r.Audit(0) == nil {
		t.Error("the audit succeeds")
	}
}
