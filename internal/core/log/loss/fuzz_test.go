package loss

import (
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

func encodeNotes(notes []wire.Note) (body []byte) {
	for _, note := range notes {
		body = wire.AppendNote(body, note)
	}
	return body
}

// Whatever notes a peer restores and receives, its tables stay within their limits, and its next run can read what it saves.
func FuzzNotes(f *testing.F) {
	const limit = 2
	for _, kind := range []wire.NoteKind{
		wire.NoteClock, wire.NoteUsed, wire.NoteCovers, wire.NoteGone, wire.NoteLacks, wire.NoteLate, wire.NoteDropped, wire.NoteDisk,
		wire.NoteDiskless, NoteNonce, NoteDoubt, noteSuspect, noteAlone, noteLinked, notePrivate, noteStopped, noteDamaged,
	} {
		notes := []wire.Note{{Kind: kind, Subject: 9, Count: wire.MaxSeq, Age: wire.MaxTime}}
		for i := range uint64(2 * limit) {
			notes = append(notes, wire.Note{Kind: kind, Subject: 5 + i, Count: 3 + i, Age: time.Duration(i) * 10 * time.Second})
		}
		f.Add(encodeNotes(notes), encodeNotes(notes))
	}
	f.Fuzz(func(t *testing.T, saved, received []byte) {
		p := &peer{Evidence: New(testStart, testRetain)}
		p.Shrink(limit)
		p.Join(1)
		p.Restore(p, Saved{Record: saved, HasRecord: true, Written: testStart, Newest: timing.LongAgo, Returns: true})
		r := p.tail()
		p.wait(time.Minute)
		p.receive(7, 2)
		p.hear(decodeNotes(received)...)
		for _, pause := range []time.Duration{0, time.Minute, 2 * testRetain} {
			p.wait(pause)
			r.update()
			late := len(p.lateFacts()) - 1 // one entry summarizes the older ones
			tables := []int{len(p.absences.gone), late, len(p.suspicionFacts()), len(p.doubtFacts(0)), len(p.clocks.Used())}
			if slices.Max(tables) > limit {
				t.Fatalf("the tables have %v entries, want at most %d in each", tables, limit)
			}
			record := new(Recorder).Next(&p.Evidence, p)
			if again := encodeNotes(decodeNotes(record)); !slices.Equal(again, record) {
				t.Fatalf("the record\n%s\nreturns as\n%s", record, again)
			}
		}
		if !r.update() {
			t.Fatal("the reader still waits after the retention time")
		}
	})
}
