package wills

import (
	"fmt"
	"testing"
)

// sceneWithShownWills returns a scene whose reader has got and acknowledged the wills of three clients.
func sceneWithShownWills(t *testing.T) (*scene, []Record) {
	s := newScene(t)
	var records []Record
	var shown []Shown
	for since := uint64(1); since <= 3; since++ {
		r := s.record(fmt.Sprint("client-", since), since, "there", func(r *Record) { r.Will.Text = fmt.Append(nil, "offline ", since) })
		records = append(records, r)
		shown = append(shown, Shown{Topic: "state", Source: r.Source(), Awaits: true})
	}
	s.Advance(s.now, s.sight)
	s.now = s.now.Add(Grace)
	s.Advance(s.now, s.sight)
	s.viewer = s.Viewer(shown)
	s.after(0)
	return s, records
}

func TestRecallingTheWillsThatAReaderHasRepeatsNone(t *testing.T) {
	s, records := sceneWithShownWills(t)
	for _, r := range records {
		s.viewer.Recall([]Shown{{Topic: "state", Source: r.Source(), Awaits: true}})
	}
	if s.viewer.Changed {
		t.Error("the viewer has to be saved again")
	}
	s.after(0)
}

func TestAPublishedWillIsARepeatOnlyIfTheViewerHasShownIt(t *testing.T) {
	s, records := sceneWithShownWills(t)
	for _, r := range records {
		if !s.viewer.GotMarked("state", "id", r.Will.Text, Mark{Kind: Death, Source: r.Source()}, s.now) {
			t.Errorf("the will of %s counts as new", r.Name)
		}
	}
	stranger := Mark{Kind: Death, Source: Source{Client: 9, Will: 9, Since: 9}}
	if s.viewer.GotMarked("state", "id", nil, stranger, s.now) {
		t.Error("a will that was never shown counts as a repeat")
	}
}
