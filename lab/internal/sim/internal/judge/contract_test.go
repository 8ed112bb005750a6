package judge

import (
	"testing"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/bundle"
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/position"
)

// readingMesh is three peers that have run for ten seconds, and a reader at the last.
func readingMesh() (*script, *Reader) {
	w := meshOf(Config{}, 3)
	r := w.NewReader("reader-1")
	r.NoteBegin(w.hosts[2], false)
	r.NoteSubscribed(w.hosts[2], 0, 0)
	w.pass(time.Second)
	return w, r
}

// readTwo has the first peer publish two messages, and the reader read them.
func readTwo(w *script, r *Reader) {
	for range 2 {
		r.NoteRead(w.broadcast(w.hosts[0]))
	}
	w.pass(time.Second)
}

func TestAReaderMustBeToldOfAllThatItLacks(t *testing.T) {
	for _, c := range []struct {
		name           string
		missed         uint64
		gapAt          time.Duration
		early          bool // it was told before its peer had the messages
		untold, hidden string
	}{
		{"told nothing", 0, -1, false, "silent", "hidden"},
		{"told of too few", 1, -1, true, "silent", "hidden"},
		{"told of both", 2, -1, true, "", ""},
		{"told of two while its peer had both", 2, -1, false, "silent", "hidden"},
		{"a gap before them", 0, 10 * time.Second, false, "silent", "hidden"},
		{"a gap after them", 0, 12 * time.Second, false, "", "hidden"},
	} {
		w, r := readingMesh()
		readTwo(w, r)
		r.heard = nil
		r.noteMissed()
		if c.early {
			r.passable = map[sentMessage]bool{{0, 1}: true, {0, 2}: true}
		}
		r.missed = c.missed
		r.gapAt = c.gapAt
		if untold, hidden := ruleOf(w.Untold()()), ruleOf(w.Hidden()()); untold != c.untold || hidden != c.hidden {
			t.Errorf("%s: %q and %q, want %q and %q", c.name, untold, hidden, c.untold, c.hidden)
		}
	}
}

func TestOnlyALateMessageWhoseMarkIsLackingMayBeRepeated(t *testing.T) {
	w, r := readingMesh()
	readTwo(w, r)
	m := journal.Message{Origin: w.Ledger.Speakers[0].Origin, Seq: 1, Late: true}
	text := bundle.Format(0, []bundle.Entry{{Publisher: journal.Publisher(m.Origin), Seq: 2}})
	w.NoteBundle(values.BundleTopics+"lost", text)
	sent := &w.Ledger.Speakers[0].Messages[0]
	plain := position.Mark{Publisher: journal.Publisher(m.Origin), Seq: 1}
	citation := position.Mark{Publisher: bundle.Parse(text).ID, Seq: position.CitationSeq}
	for _, c := range []struct {
		why   string
		facts positionFacts
		want  bool
	}{
		{"the position was never full", positionFacts{}, false},
		{"a full position has the mark", positionFacts{marks: []position.Mark{plain}, overflowed: true}, false},
		{"a full position lacks the mark", positionFacts{overflowed: true}, true},
		{"the peer lacks the bundle", positionFacts{marks: []position.Mark{citation}}, true},
	} {
		r.position = c.facts
		unmarked := journal.Message{Origin: m.Origin, Seq: 1}
		if r.mayRepeat(&m, sent) != c.want || r.mayRepeat(&unmarked, sent) {
			t.Errorf("%s: a late repeat is allowed: %t, and an unmarked one: %t", c.why, r.mayRepeat(&m, sent), r.mayRepeat(&unmarked, sent))
		}
	}
}

func TestAGapIsAFalseAlarmOnlyWhereTheMeshCanTell(t *testing.T) {
	for _, restartAll := range []bool{false, true} {
		w, r := readingMesh()
		readTwo(w, r)
		r.NoteDisconnect()
		for _, h := range w.hosts {
			if restartAll || h == w.hosts[2] {
				w.kill(h)
				w.join(h)
			}
		}
		r.NoteResume(w.hosts[2], "")
		r.NoteSubscribed(w.hosts[2], 0, 0)
		w.pass(10 * time.Second)
		var cause journal.GapCause
		r.NoteGaps(1, cause)
		if alarm := ruleOf(w.FalseAlarm()) == "alarm"; alarm == restartAll {
			t.Errorf("all peers restarted: %v; false alarm: %v", restartAll, alarm)
		}
	}
}

func TestACountBeyondWhatTheReaderLacksIsInvented(t *testing.T) {
	for missed, want := range map[uint64]string{2: "", 3: "invented"} {
		w, r := readingMesh()
		readTwo(w, r)
		w.pretend(w.hosts[0])
		w.pretend(w.hosts[0])
		w.pass(w.cfg.Retain)
		r.NoteMissed(missed)
		r.JudgeMissed()
		if got := ruleOf(w.failure); got != want {
			t.Errorf("the reader lacks 2 messages and is told of %d: the rule is %q, want %q", missed, got, want)
		}
	}
}
