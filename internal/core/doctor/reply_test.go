package doctor

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"hearsay/internal/core/wire"
)

var neighbor = wire.Candidate{ID: wire.ID(strings.Repeat("b", wire.IDLen)), Name: "b", Addr: addrB}

func TestAReplyIsReadAsItWasWritten(t *testing.T) {
	for _, want := range []Reply{
		{Time: t0, Dialled: addrB, Reason: wire.ReasonUnreached},
		{Time: t0, Dialled: addrB, Answered: neighbor.ID, Heard: true, Neighbors: []wire.Candidate{neighbor, neighbor}},
	} {
		if got, ok := ParseReply(want.Append(nil)); !ok || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestAReplyFitsASmallSegment(t *testing.T) {
	r := Reply{Time: t0, Dialled: addrB, Neighbors: slices.Repeat([]wire.Candidate{neighbor}, 255)}
	sent := r.Append(nil)
	if got, _ := ParseReply(sent); len(sent) > maxReply || len(got.Neighbors) < 9 {
		t.Errorf("%d bytes name %d neighbors", len(sent), len(got.Neighbors))
	}
}

func TestWhatIsNoReply(t *testing.T) {
	for _, text := range []string{"", "PONG 1\n", "REPORT 1 10.0.0.1:1 - - true", "REPORT x 10.0.0.1:1 - - true\n", "REPORT 1 host - - true\n", "REPORT 1\n"} {
		if _, ok := ParseReply([]byte(text)); ok {
			t.Errorf("%q is taken for a reply", text)
		}
	}
}
