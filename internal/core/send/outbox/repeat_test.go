package outbox

import (
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/plumtree"
)

// testRepeater hands out the repeats that are due, and keeps those that the outbox publishes.
type testRepeater struct {
	due, published []plumtree.Repeat
}

func (r *testRepeater) NextRepeat() (plumtree.Repeat, bool) {
	if len(r.due) == 0 {
		return plumtree.Repeat{}, false
	}
	next := r.due[0]
	r.due = r.due[1:]
	return next, true
}

func (r *testRepeater) PublishRepeat(_ time.Time, repeat plumtree.Repeat) error {
	repeat.Body = append([]byte(nil), repeat.Body...)
	r.published = append(r.published, repeat)
	return nil
}

func TestEachRepeatIsPublishedOnceInOrderWithItsFirstDate(t *testing.T) {
	repeats := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) plumtree.Repeat {
		return plumtree.Repeat{
			Body:      rapid.SliceOfN(rapid.Byte(), 1, 20).Draw(t, "body"),
			Headed:    rapid.Bool().Draw(t, "headed"),
			Published: testStart.Add(time.Duration(rapid.IntRange(0, 60).Draw(t, "second")) * time.Second),
		}
	}), 0, 5)
	rapid.Check(t, func(t *rapid.T) {
		repeater := new(testRepeater)
		d := newDriver(Config{Repeater: repeater}, false)
		d.now = testStart.Add(time.Minute)
		var want []plumtree.Repeat
		for range 3 {
			due := repeats.Draw(t, "due")
			repeater.due = due
			want = append(want, due...)
			if some := d.AcceptRepeats(); some != (len(due) > 0) {
				t.Fatalf("of %d repeats it has accepted some: %t", len(due), some)
			}
			d.turn()
			if !reflect.DeepEqual(repeater.published, want) {
				t.Fatalf("it has published %d repeats, want %v", len(repeater.published), want)
			}
		}
	})
}
