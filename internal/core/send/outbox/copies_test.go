package outbox

import (
	"errors"
	"hash/maphash"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/segment"
	"hearsay/internal/core/wire"
)

// copiesCase is a message, and the peers that could give it copies.
type copiesCase struct {
	disk           string // none, works, fails or hangs
	visitor, keyed bool
	copies         int
	neighbors      []testNeighbor
}

type testNeighbor struct{ hasDisk, answers bool }

// want says whether the answer to the sender takes CopiesWithin, and what it is.
func (c copiesCase) want() (late bool, answer error) {
	have := 0
	diskInReach := false
	for _, n := range c.neighbors {
		diskInReach = diskInReach || n.hasDisk
		if n.answers && (n.hasDisk || c.disk == "none") {
			have++
		}
	}
	if c.disk == "works" || c.disk == "none" && !c.visitor {
		have++
	}
	diskErr := map[string]error{"fails": errDisk, "hangs": errSlowDisk}[c.disk]
	late = c.disk == "hangs"
	switch {
	case diskErr != nil && c.keyed:
		return late, &DiskError{diskErr}
	case c.disk == "none" && !c.visitor && c.copies == 1: // The neighbors here answer only queries: see neighbor_test.go.
		return false, ErrUnconfirmed
	case have >= c.copies:
		return late, nil
	case diskErr != nil && c.copies == 1:
		return late || diskInReach, &DiskError{diskErr}
	}
	return true, &Shortfall{Have: have, Want: c.copies, Disk: diskErr}
}

// answer has some neighbors say that they hold what they are asked for.
func (d *driver) answer(conns ...wire.Conn) {
	asked := d.sent("want")
	for _, conn := range conns {
		for _, note := range asked[conn] {
			note.Kind = "holds"
			d.mesh.replicas.TakeNote(d.now, conn, note)
		}
	}
}

// run lets time pass from deadline to deadline, until the sender has its answer.
func (c copiesCase) run(t *testing.T) (took time.Duration, answer error) {
	d := newDriver(Config{Visitor: c.visitor}, c.disk != "none")
	var answering []wire.Conn
	for i, n := range c.neighbors {
		d.link(wire.Conn(i+1), n.hasDisk)
		if n.answers {
			answering = append(answering, wire.Conn(i+1))
		}
	}
	caller := d.await(d.mustPost(Post{Copies: c.copies, Key: map[bool]string{true: "k"}[c.keyed]}))
	run := d.run
	switch c.disk {
	case "fails":
		d.disk.err = errDisk
	case "hangs":
		run = d.turn
	}
	for {
		run()
		d.answer(answering...)
		run()
		if len(caller.answers) > 0 {
			break
		}
		if !d.Deadline().After(d.now) {
			t.Fatalf("%+v: at %v the deadline is %v", c, d.now, d.Deadline())
		}
		d.now = d.Deadline()
	}
	took = d.now.Sub(testStart)
	d.sent("want")
	d.now = d.now.Add(time.Hour)
	d.Tend(d.now)
	d.mesh.replicas.Ask(d.now, false)
	if asked := d.sent("want"); len(caller.answers) != 1 || len(asked) > 0 || d.acks.Waiters() > 0 || !d.Deadline().IsZero() {
		t.Errorf("%+v: after the answers %v it asks %v, has %d waiters and the deadline %v", c, caller.answers, asked, d.acks.Waiters(), d.Deadline())
	}
	return took, caller.answers[0]
}

func sameAnswer(got, want error) bool {
	switch want := want.(type) {
	case *Shortfall:
		short, ok := got.(*Shortfall)
		return ok && *short == *want
	case *DiskError:
		failure, ok := got.(*DiskError)
		return ok && errors.Is(failure, want.Err)
	}
	return errors.Is(got, want)
}

func TestASenderIsAcknowledgedExactlyIfItHasItsCopies(t *testing.T) {
	kinds := []testNeighbor{{false, false}, {false, true}, {true, false}, {true, true}}
	meshes := [][]testNeighbor{nil, slices.Repeat(kinds[1:2], 3), slices.Repeat(kinds[3:], 3)}
	for i, first := range kinds {
		meshes = append(meshes, []testNeighbor{first})
		for _, second := range kinds[i:] {
			meshes = append(meshes, []testNeighbor{first, second})
		}
	}
	peers := []copiesCase{{disk: "none"}, {disk: "none", visitor: true}, {disk: "works"}, {disk: "fails"}, {disk: "hangs"}}
	for _, c := range peers {
		for _, c.neighbors = range meshes {
			for _, c.keyed = range []bool{false, true} {
				for c.copies = 1; c.copies <= MaxCopies; c.copies++ {
					took, got := c.run(t)
					late, want := c.want()
					if !sameAnswer(got, want) || took != map[bool]time.Duration{true: CopiesWithin}[late] {
						t.Errorf("%+v: %#v after %v, want %#v, late: %t", c, got, took, want, late)
					}
				}
			}
		}
	}
}

func TestARequestHasTheMostThatAnyOfItsMessagesAsksFor(t *testing.T) {
	for _, c := range []struct {
		cfg     Config
		hasDisk bool
		chosen  []int
		copies  int // 0 if nothing is awaited
		spans   []Span
	}{
		{Config{}, false, []int{0, 1, Unsynced}, 1, []Span{{1, 2}}},
		{Config{Copies: Unsynced}, false, []int{0}, 0, nil},
		{Config{}, false, []int{1, 3, 2}, 3, []Span{{1, 3}}},
		{Config{Copies: 2}, false, []int{0, 1}, 2, []Span{{1, 2}}},
		{Config{Visitor: true}, false, []int{0}, 1, []Span{{1, 1}}},
		{Config{}, true, []int{0, Unsynced, 1}, 1, []Span{{1, 1}, {3, 3}}},
		{Config{}, true, []int{2, 0}, 2, []Span{{1, 2}}},
		{Config{Copies: Unsynced}, true, []int{0}, 0, nil},
	} {
		d := newDriver(c.cfg, c.hasDisk)
		receipts := []Receipt{d.mustPost(Post{Transient: true})}
		for _, chosen := range c.chosen {
			receipts = append(receipts, d.mustPost(Post{Copies: chosen}))
		}
		r, err := d.Request(slices.Values(receipts))
		local := c.hasDisk && c.copies == 1
		if err != nil || (r == nil) != (c.copies == 0) || r != nil && (r.Copies != c.copies || r.Local != local || !slices.Equal(r.Spans, c.spans)) {
			t.Errorf("%+v: the request is %+v, %v", c, r, err)
		}
		if spans, err := d.Spans(slices.Values(receipts)); err != nil || !slices.Equal(spans, []Span{{1, uint64(len(c.chosen))}}) {
			t.Errorf("%+v: the events are %v, %v", c, spans, err)
		}
	}

	d := newDriver(Config{}, true)
	foreign := slices.Values([]Receipt{{ID: ID{testOrigin, 1}}})
	_, requestErr := d.Request(foreign)
	if _, spansErr := d.Spans(foreign); requestErr == nil || spansErr == nil {
		t.Errorf("a receipt of another node gets %v and %v", requestErr, spansErr)
	}
}

func TestOnlyAsManyNeighborsAreAskedAsCopiesAreMissing(t *testing.T) {
	for _, c := range []struct {
		disk          string
		visitor       bool
		copies, asked int
	}{{"none", false, 2, 1}, {"none", true, 2, 2}, {"works", false, 3, 2}, {"works", false, 1, 1}, {"fails", false, 2, 2}} {
		d := newDriver(Config{Visitor: c.visitor}, c.disk != "none")
		for conn := range wire.Conn(3) {
			d.link(conn+1, true)
		}
		if c.disk == "fails" {
			d.failDisk()
		}
		d.await(d.mustPost(Post{Copies: c.copies}))
		d.turn()
		d.answer(1, 2, 3) // now it knows the quickest
		d.run()
		first, last := d.mustPost(Post{Copies: c.copies}), d.mustPost(Post{Copies: c.copies})
		d.await(last, first)
		d.turn()
		asked := d.sent("want")
		if want := (wire.Note{Kind: "want", Subject: journal.Publisher(testOrigin), Count: 3, Age: 2 * time.Millisecond}); len(asked) != c.asked || !slices.Equal(asked[1], []wire.Note{want}) {
			t.Errorf("%+v: it asks %v", c, asked)
		}
	}
}

func TestAWaitGoesOnWhenTheDiskWorksAgain(t *testing.T) {
	d := newDriver(Config{}, true)
	d.link(1, true)
	d.failDisk()
	c := d.await(d.mustPost(Post{Copies: 2}))
	d.run()
	d.answer(1)
	d.run()
	if len(c.answers) > 0 {
		t.Fatalf("with one copy the answer is %v", c.answers)
	}
	d.mendDisk()
	d.run()
	if !slices.Equal(c.answers, []error{nil}) {
		t.Errorf("with both copies the answers are %v", c.answers)
	}
}

func TestAShortfallSaysWhetherTheMessageHasLeftTheLog(t *testing.T) {
	for _, state := range []string{"queued", "kept", "gone"} {
		d := newDriver(Config{}, false)
		c := d.await(d.mustPost(Post{Copies: 2}))
		if state != "queued" {
			d.turn()
		}
		if state == "gone" {
			d.mesh.log.Expire(time.Hour)
		}
		d.Tend(d.now.Add(CopiesWithin))
		if len(c.answers) != 1 || !sameAnswer(c.answers[0], &Shortfall{Have: 1, Want: 2, Gone: state == "gone"}) {
			t.Errorf("%s: the answers are %#v", state, c.answers)
		}
	}
}

func TestARetryAfterARestartIsSavedAgainAndOnlyAnImportNeedsNoCopiesOfWhatIsGone(t *testing.T) {
	earlier := segment.Record{Origin: wire.NewOrigin(testOrigin.ID(), 9), Name: "anna", Seq: 40, Published: testStart, Key: "k", Body: []byte("text")}
	for _, bulk := range []bool{false, true} {
		keys := NewKeys(maphash.MakeSeed())
		keys.Restore(&earlier)
		d := newDriver(Config{Keys: keys}, true)
		r := d.mustPost(Post{Key: "k", Text: earlier.Body, Copies: 2, Bulk: bulk})
		c := d.await(r)
		d.run()
		d.Tend(d.now.Add(CopiesWithin))
		if r.ID != (ID{earlier.Origin, 40}) || d.synced()[40].Key != "k" || len(c.answers) != 1 || (c.answers[0] == nil) != bulk {
			t.Errorf("bulk %t: the retry gets %+v and %v, and the disk has %v", bulk, r, c.answers, d.synced())
		}
	}
}

func TestARetryOfAnExpiredMessageIsAcknowledgedAndNotSavedAgain(t *testing.T) {
	for age, saved := range map[time.Duration]bool{time.Hour: true, time.Hour + 1: false} {
		keys := NewKeys(maphash.MakeSeed())
		d := newDriver(Config{Keys: keys, Retain: time.Hour}, true)
		d.keys.Restore(&segment.Record{Origin: wire.NewOrigin(testOrigin.ID(), 9), Name: "anna", Seq: 40, Published: d.now.Add(-age), Key: "k"})
		c := d.await(d.mustPost(Post{Key: "k", Copies: 1}))
		d.run()
		if _, found := d.synced()[40]; found != saved || len(c.answers) != 1 || c.answers[0] != nil {
			t.Errorf("at the age of %v it is saved: %t, with the answers %v", age, found, c.answers)
		}
	}
}

func TestAPeerSaysThatItHoldsAMessageOnlyIfItsCopyLasts(t *testing.T) {
	for _, c := range []struct {
		name             string
		hasDisk, visitor bool
		age              time.Duration
		before           func(*driver)
		holds            bool
	}{
		{name: "it has run for a second", age: longRunning, holds: true},
		{name: "it is new", age: longRunning - 1},
		{name: "it is a visitor", visitor: true, age: time.Hour},
		{name: "it stops", age: time.Hour, before: func(d *driver) { d.Close() }},
		{name: "it is new, with a disk", hasDisk: true, holds: true},
		{name: "its disk has failed", hasDisk: true, before: (*driver).failDisk},
		{name: "the sync fails", hasDisk: true, before: func(d *driver) { d.disk.err = errDisk }},
	} {
		d := newDriver(Config{Visitor: c.visitor}, c.hasDisk)
		d.link(1, true)
		d.now = d.now.Add(c.age)
		d.mustPost(Post{})
		if c.before != nil {
			c.before(d)
		}
		want := wire.Note{Kind: "want", Subject: journal.Publisher(testOrigin), Count: 1, Age: time.Millisecond}
		d.mesh.replicas.TakeNote(d.now, 1, want)
		d.turn()
		said := len(d.sent("holds"))
		if c.hasDisk && said > 0 {
			t.Errorf("%s: it answers before the sync", c.name)
		}
		d.run()
		said += len(d.sent("holds"))
		if (said == 1) != c.holds || d.mesh.replicas.Wanted() || len(d.promises) > 0 {
			t.Errorf("%s: it answers %d times, and keeps the question: %t", c.name, said, d.mesh.replicas.Wanted())
		}
		d.mesh.replicas.TakeNote(d.now, 1, want)
		if d.turn(); c.holds && len(d.sent("holds")) != 1 {
			t.Errorf("%s: the answer about a synced message takes more than a turn", c.name)
		}
	}
}

func TestQuestionsWaitInTheirLinksWhileManyAnswersWaitForTheDisk(t *testing.T) {
	d := newDriver(Config{}, true)
	d.link(1, true)
	for seq := uint64(1); seq <= maxPromises+1; seq++ {
		d.mustPost(Post{})
		d.mesh.replicas.TakeNote(d.now, 1, wire.Note{Kind: "want", Subject: journal.Publisher(testOrigin), Count: seq, Age: time.Millisecond})
		if d.turn(); d.mesh.replicas.Wanted() != (seq > maxPromises) {
			t.Fatalf("question %d waits: %t", seq, d.mesh.replicas.Wanted())
		}
	}
	d.run()
	if answers := len(d.sent("holds")[1]); answers != maxPromises+1 {
		t.Errorf("%d questions are answered", answers)
	}
}

func TestAVisitorReportsNoProgress(t *testing.T) {
	for _, visitor := range []bool{false, true} {
		d := newDriver(Config{Visitor: visitor}, false)
		d.link(1, false)
		d.turn()
		d.mustPost(Post{})
		d.turn()
		d.Tend(d.now.Add(time.Minute))
		if reports := d.sent("behind"); (len(reports) == 0) != visitor {
			t.Errorf("a visitor: %t, reports %v", visitor, reports)
		}
	}
}

func TestEachRunOfABatchNeedsItsCopies(t *testing.T) {
	earlier := wire.NewOrigin(testOrigin.ID(), 9)
	keys := NewKeys(maphash.MakeSeed())
	keys.Restore(&segment.Record{Origin: earlier, Name: "anna", Seq: 40, Key: "k"})
	keys.Restore(&segment.Record{Origin: earlier, Name: "anna", Seq: 41, Key: "l"})
	for _, holdsEarlier := range []bool{false, true} {
		d := newDriver(Config{Keys: keys}, true)
		d.link(1, true)
		for _, seq := range []uint64{40, 41} {
			d.lanes[Events].Adopt(ID{earlier, seq})
		}
		c := d.await(d.mustPost(Post{Key: "k"}), d.mustPost(Post{Copies: 2}), d.mustPost(Post{Key: "l"}))
		d.run()
		for _, note := range d.sent("want")[1] {
			if note.Kind = "holds"; holdsEarlier || note.Subject == journal.Publisher(testOrigin) {
				d.mesh.replicas.TakeNote(d.now, 1, note)
			}
		}
		if d.Tend(d.now.Add(CopiesWithin)); len(c.answers) != 1 || (c.answers[0] == nil) != holdsEarlier {
			t.Errorf("a neighbor holds the earlier run: %t, and the answers are %v", holdsEarlier, c.answers)
		}
	}
}
