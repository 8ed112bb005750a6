package position

import (
	"reflect"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func citing() Fields {
	at := func(seconds int64) time.Time { return time.UnixMilli(1e12 + seconds*1000) }
	return Fields{
		Since: at(0), LeftOut: at(10), Cutoff: at(20), Complete: at(29), Made: at(30), Clock: 7, ClockZero: at(-5), ReportFrom: at(1),
		Marks: []Mark{{Publisher: 1, Seq: CitationSeq, Published: at(18)}, {Publisher: 2, Seq: 3, Published: at(25)}}, Grain: time.Second,
	}
}

// Programs store positions for years, so this text must always mean the same.
func TestTheTextOfAPositionWithCitationsIsFixed(t *testing.T) {
	const text = "AcD4qsqaOuCUrMqaOgAAAAAAAAAB_v________9_AAAAAAAAAAIDAAAAAAAAAAcBAgDPhgPvqAIB0IwBAZ8fAZABTgAFv7gCn5wBAQAAAAAAAAABdHJsMaJc3qYFza4BBg"
	want := citing()
	if got := Format(&want); got != text {
		t.Errorf("the text is %s", got)
	}
	want.Grain = 0
	if got := mustParse(t, text); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestTheExtensionKeepsEachCombinationOfItsFields(t *testing.T) {
	for _, crowded := range []bool{false, true} {
		for _, leftOut := range []time.Time{{}, citing().LeftOut} {
			want := citing()
			want.Crowded = crowded
			want.LeftOut = leftOut
			got := mustParse(t, Format(&want))
			if got.Crowded != crowded || !got.LeftOut.Equal(leftOut) || !got.Since.Equal(want.Since) || !got.Cutoff.Equal(want.Cutoff) {
				t.Errorf("got %+v, want %+v", got, want)
			}
		}
	}
}

func TestACutoffBeforeTheStartLeavesNoTraceInTheText(t *testing.T) {
	with, without := citing(), citing()
	with.Cutoff = with.Since
	with.LeftOut = with.Since
	without.Cutoff = time.Time{}
	without.LeftOut = time.Time{}
	if Format(&with) != Format(&without) {
		t.Error("the texts differ")
	}
}

func TestTheLongestTrailerFits(t *testing.T) {
	now := time.UnixMilli(1e12)
	early := now.Add(-century)
	f := Fields{Made: now, Cutoff: now, Since: early, LeftOut: early.Add(time.Hour), Clock: 1, ClockZero: early, ReportFrom: early, Complete: early}
	f.Missed = wire.MaxSeq
	f.Grain = time.Second
	for i := range MaxPublishers {
		f.Marks = append(f.Marks, Mark{Publisher: uint64(i), Seq: wire.MaxSeq, Published: early.Add(time.Duration(i/2) * time.Second)})
	}
	if got := mustParse(t, Format(&f)); len(got.Marks) != MaxPublishers || !got.HasLeftOut() {
		t.Errorf("it has %d marks, and has left some out: %t", len(got.Marks), got.HasLeftOut())
	}
}

// A reader that resumes each day must not make its old marks younger each time, or they would never expire.
func TestTheTimeOfAMarkStaysWithinItsGrain(t *testing.T) {
	const day = 24 * time.Hour
	f := citing()
	first := f.Marks[0].Published
	for i := range 14 {
		f.Made = f.Made.Add(day)
		f.Marks = append(f.Marks, Mark{Publisher: uint64(10 + i), Seq: 1, Published: f.Made})
		f.Grain = 3 * day
		f = mustParse(t, Format(&f))
	}
	if late := f.Marks[0].Published.Sub(first); late < 0 || late > 3*day {
		t.Errorf("the first mark has become %v younger", late)
	}
}
