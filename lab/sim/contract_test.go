package sim

import (
	"testing"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/bundle"
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/position"
)

// readingMesh is three peers that have run for ten seconds, and a reader at the last.
func readingMesh() (*World, []*Host, *Reader) { return readingMeshWith(Config{Seed: 1}) }

func readingMeshWith(cfg Config) (*World, []*Host, *Reader) {
	w := New(cfg)
	hosts := []*Host{w.Add(Options{}), w.Add(Options{}), w.Add(Options{})}
	for _, h := range hosts {
		h.Start()
	}
	w.Run(10 * time.Second)
	r := w.NewReader("reader-1", false)
	r.Read(hosts[2])
	w.Run(time.Second)
	return w, hosts, r
}

func publishTwo(t *testing.T, h *Host) {
	t.Helper()
	for _, text := range []string{"one", "two"} {
		if _, err := h.Publish([]byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	h.w.Run(time.Second)
}

func ruleOf(v *Violation) string {
	if v == nil {
		return ""
	}
	return v.Rule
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
		w, hosts, r := readingMesh()
		publishTwo(t, hosts[0])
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

func TestALossWithoutATraceIsExcused(t *testing.T) {
	w, hosts, r := readingMesh()
	w.Partition([]int{2, 3}, []int{1})
	publishTwo(t, hosts[0])
	hosts[0].Crash()
	w.Heal()
	w.Run(10 * time.Second)
	w.Reckon()
	if v := w.Untold()(); v != nil || r.has(0, 1) {
		t.Errorf("%v; the reader has the message: %v", v, r.has(0, 1))
	}
}

func TestAGapIsAFalseAlarmOnlyWhereTheMeshCanTell(t *testing.T) {
	for _, restartAll := range []bool{false, true} {
		w, hosts, r := readingMesh()
		publishTwo(t, hosts[0])
		for _, h := range hosts {
			if restartAll || h == hosts[2] {
				h.Kill()
				h.Start()
			}
		}
		r.Read(hosts[2])
		w.Run(10 * time.Second)
		r.gapAt = w.Now()
		r.noteGap()
		if alarm := ruleOf(w.FalseAlarm()) == "alarm"; alarm == restartAll {
			t.Errorf("all peers restarted: %v; false alarm: %v", restartAll, alarm)
		}
	}
}

// lossyMesh has a reader that was told of two expired messages, and has read nothing since.
func lossyMesh(t *testing.T) (*World, []*Host, *Reader) {
	t.Helper()
	w, hosts, r := readingMeshWith(Config{Seed: 1, Retain: 5 * time.Second})
	publishTwo(t, hosts[0])
	hosts[2].Unsubscribe()
	publishTwo(t, hosts[0])
	w.Run(7 * time.Second)
	r.Read(hosts[2])
	if r.missed != 2 || w.Failed() != nil {
		t.Fatalf("the reader has missed %d, want 2; %v", r.missed, w.Failed())
	}
	return w, hosts, r
}

func TestALossThatEachPeerRepeatsCountsOnce(t *testing.T) {
	w, hosts, r := lossyMesh(t)
	for _, h := range hosts {
		r.Read(h)
		if r.sub.Missed() != 2 || r.missed != 2 || w.Failed() != nil {
			t.Errorf("%s tells of %d, and the judge counts %d; %v", h.Name, r.sub.Missed(), r.missed, w.Failed())
		}
	}
}

func TestACountBeyondWhatTheReaderLacksIsInvented(t *testing.T) {
	w, _, r := lossyMesh(t)
	r.missed++
	r.judgeMissed()
	if got := ruleOf(w.Failed()); got != "invented" {
		t.Errorf("the rule is %q", got)
	}
}

func TestOnlyALateMessageWhoseMarkIsLackingMayBeRepeated(t *testing.T) {
	w, hosts, r := readingMeshWith(Config{Seed: 1})
	publishTwo(t, hosts[0])
	r.Read(hosts[1])
	m := journal.Message{Origin: w.Ledger.Speakers[0].Origin, Seq: 1, Late: true}
	text := bundle.Format(0, []bundle.Entry{{Publisher: journal.Publisher(m.Origin), Seq: 2}})
	w.judge.bundles.notePublished(values.BundleTopics+"lost", text)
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

func TestASenderSharesTheFaultsOfItsPeer(t *testing.T) {
	w, hosts, r := readingMesh()
	w.Partition([]int{2, 3}, []int{1})
	hosts[0].Kill()
	hosts[0].RunSender(Sender{SendOnly: true, Text: []byte("cut off")})
	hosts[1].RunSender(Sender{SendOnly: true, Text: []byte("in reach")})
	w.Run(5 * time.Second)
	for k, want := range []bool{false, true} {
		if s := w.Ledger.Speakers[k]; s.sent() != want || r.has(k, 1) != want {
			t.Errorf("%s: sent %v, read %v, want %v", s.name, s.sent(), r.has(k, 1), want)
		}
	}
	if w.Failed() != nil || w.Sending() {
		t.Errorf("%v; a sender still runs: %v", w.Failed(), w.Sending())
	}
}

func TestASenderInReachMustBeToldSent(t *testing.T) {
	w, hosts, _ := readingMesh()
	hosts[0].RunSender(Sender{SendOnly: true, Text: []byte("hello")})
	hosts[0].beside[0].leave() // before it has a link
	if got := ruleOf(w.Failed()); got != "unsent" {
		t.Errorf("the rule is %q", got)
	}
}
