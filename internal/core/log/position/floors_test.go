package position

import (
	"reflect"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestFloorsSurviveTheTextAndEarlierReleasesReadThemAsMarks(t *testing.T) {
	made := time.UnixMilli(1e12)
	floors := []Mark{{Publisher: 2, Seq: 7}, {Publisher: 3, Seq: 128}, {Publisher: 4, Seq: CitationSeq}}
	text := Format(&Fields{Made: made, Since: made, Clock: 9, Marks: []Mark{{1, wire.MaxSeq, made}}, Floors: floors})
	got, err := Parse(text)
	if err != nil || !reflect.DeepEqual(got.Floors, floors) || len(got.Marks) != 1 || got.Clock != 9 {
		t.Fatalf("the text gives %+v, and the error %v", got, err)
	}

	// This is how the releases without floors decode the text.
	body, _ := unwrap(text)
	d := decoder{rest: body}
	earlier := Fields{Since: time.UnixMilli(d.signed()), Made: time.UnixMilli(d.signed())}
	for len(d.rest) > 0 {
		earlier.Marks = append(earlier.Marks, Mark{Publisher: d.word(), Seq: d.unsigned()})
	}
	if !earlier.readTrailer() || earlier.Clock != 9 || !reflect.DeepEqual(earlier.Marks[1:], floors) {
		t.Errorf("an earlier release reads %+v", earlier)
	}
}
