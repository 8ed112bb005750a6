package wills

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/mqtt/roster"
	"hearsay/internal/core/wire"
)

// scene is the board of peer "here", whose last run was "before", with one reader.
type scene struct {
	*Board
	t      *testing.T
	now    time.Time
	sight  roster.Roster
	viewer *Viewer
}

func newScene(t *testing.T) *scene {
	b := NewBoard("here", []wire.ID{"before"}, values.NewTable(1<<20))
	return &scene{Board: b, t: t, now: time.Unix(1e9, 0), sight: roster.Roster{}, viewer: b.Viewer(nil)}
}

// record adds that of a connection which is out of sight. Its key is its number.
func (s *scene) record(name string, since uint64, peer wire.ID, change func(*Record)) Record {
	r := Record{Connection: roster.Connection{Name: name, Since: since, Peer: peer}, Will: Message{Topic: "state", Text: []byte("offline")}}
	if change != nil {
		change(&r)
	}
	s.Set(s.now, Entry{Record: r, Key: fmt.Sprint(since)})
	return r
}

func retained(r *Record) { r.Will.Keep = true }

func withBirth(r *Record) { r.Birth = &Message{Topic: "state"} }

func everyTopic(string) bool { return true }

// after lets time pass. It compares the board's actions, and what the reader gets.
func (s *scene) after(d time.Duration, want ...string) {
	s.t.Helper()
	s.now = s.now.Add(d)
	var got []string
	actions, _ := s.Advance(s.now, s.sight)
	for _, a := range actions {
		got = append(got, map[bool]string{false: "delete ", true: "publish "}[a.Publish]+a.Key)
	}
	for _, n := range s.viewer.Update(everyTopic) {
		switch {
		case n.Birth:
			got = append(got, "birth "+n.Entry.Key)
		case n.Entry != nil:
			got = append(got, "will "+n.Entry.Key)
		case n.Again != nil:
			got = append(got, "again "+n.Again.ID)
		default:
			got = append(got, "value")
		}
	}
	if _, changed := s.Advance(s.now, s.sight); !slices.Equal(got, want) || changed && actions == nil || s.viewer.Behind() && actions == nil {
		s.t.Errorf("got %q, want %q; it goes on changing: %t", got, want, changed)
	}
}

func TestTheRecordOfAnEarlierConnectionIsDeletedByThePeerThatKnows(t *testing.T) {
	for name, c := range map[string]struct {
		old, next wire.ID
		name      string
		change    func(*Record)
		want      []string
	}{
		"the client is here now":           {"there", "here", "a", nil, []string{"delete 1"}},
		"it was here before a restart":     {"before", "there", "a", nil, []string{"delete 1"}},
		"it has moved between others":      {"there", "yonder", "a", nil, nil},
		"a device has a new ID":            {"there", "here", "b", retained, []string{"delete 1"}},
		"one with a birth has":             {"there", "here", "b", withBirth, []string{"delete 1"}},
		"another client has the same will": {"there", "here", "b", nil, []string{"will 1"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			s.record("a", 1, c.old, c.change)
			s.sight.Arrived(s.record(c.name, 2, c.next, c.change).Connection)
			s.Advance(s.now, s.sight)
			s.after(Grace, c.want...)
		})
	}
}

// A deletion names the stamp of the value that it removes. With an earlier stamp it would leave the record in place.
func TestARecordThatWasWrittenAgainIsDeletedByItsNewStamp(t *testing.T) {
	s := newScene(t)
	rewritten := Entry{Record: s.record("a", 1, "there", nil), Key: "1", Stamp: values.Stamp{Version: 7}}
	s.Set(s.now, rewritten)
	s.sight.Arrived(s.record("a", 2, "here", nil).Connection)
	s.Advance(s.now, s.sight)
	if actions, _ := s.Advance(s.now.Add(Grace), s.sight); len(actions) != 1 || actions[0].Stamp != rewritten.Stamp {
		t.Errorf("the actions are %+v", actions)
	}
}

func TestAWillThatIsNotRetainedIsPublishedOnlyByItsOwnPeer(t *testing.T) {
	s := newScene(t)
	s.record("b", 2, "there", nil)
	s.record("a", 1, "before", nil)
	s.record("c", 3, "here", nil)
	s.record("d", 4, "there", nil)
	s.sight.Arrived(roster.Connection{Name: "d", Since: 3, Peer: "yonder"})
	s.after(0)
	s.after(Grace, "publish 1", "will 2")
	s.Remove(s.now, "1")
	s.record("b", 2, "there", withBirth) // a change keeps the wait
	s.after(AbandonAfter - 1)
	s.after(1, "delete 2")
	if entries := slices.Collect(s.Entries()); len(entries) != 3 || s.byKey["2"].Birth == nil || s.Covering(everyTopic) != nil {
		t.Errorf("it has %d entries, and covers %v", len(entries), s.Covering(everyTopic))
	}
}

func TestTheLatestRetainedWillCoversATopicAndOutlastsItsRecordForAMoment(t *testing.T) {
	s := newScene(t)
	s.record("a", 1, "there", retained)
	s.record("b", 2, "there", retained)
	s.after(0)
	s.after(Grace, "will 2")
	if all, none := s.Covering(everyTopic), s.Covering(func(string) bool { return false }); len(all) != 1 || all[0].Key != "2" || none != nil {
		t.Errorf("%v cover the topic", all)
	}
	left := s.now
	s.Remove(s.now, "2")
	s.after(lingerFor - 1)
	s.after(1, "will 1")
	s.record("c", 1, "here", nil) // its slot is reused
	s.after(lingerFor, "value")
	if all, last := s.RetractedSince(left), s.RetractedSince(left.Add(lingerFor)); len(all) != 2 || len(last) != 1 || last[0].Source.Since != 1 {
		t.Errorf("%v are retracted, and lately %v", all, last)
	}
	if s.Remove(s.now, "1"); len(s.byTopic) > 0 || len(s.viewer.byTopic) > 0 {
		t.Errorf("%v and %v are left", s.byTopic, s.viewer.byTopic)
	}
}

func TestAReaderThatMovesGetsAgainOnlyWhatItHasNotConfirmed(t *testing.T) {
	for _, how := range []string{"confirmed", "not confirmed", "recalled"} {
		s := newScene(t)
		r := s.record("a", 1, "there", withBirth)
		move := func() {
			if how != "not confirmed" {
				s.viewer.Confirm()
			}
			changed := s.viewer.Changed
			saved := s.viewer.Save()
			if !changed || s.viewer.Changed || s.Viewer(saved).Changed {
				t.Errorf("%s: a change is not noted exactly until it is saved", how)
			}
			if how == "recalled" {
				s.viewer = s.Viewer(nil)
				s.viewer.Update(func(string) bool { return false })
				s.viewer.Recall(saved)
			} else {
				s.viewer = s.Viewer(saved)
			}
		}
		s.after(0)
		s.after(Grace, "will 1")
		move()
		s.after(0, map[string][]string{"not confirmed": {"will 1"}, "recalled": {"will 1"}}[how]...)
		s.sight.Arrived(r.Connection)
		s.after(0, "birth 1")
		move()
		s.after(0, map[string][]string{"not confirmed": {"birth 1"}}[how]...)
	}
}

func TestAPublishedWillIsRepeatedAfterAnEarlierBirthAndAnsweredByALaterConnection(t *testing.T) {
	s := newScene(t)
	r := s.record("a", 5, "there", withBirth)
	s.after(0)
	s.after(Grace, "will 5")
	got := func(m Mark) bool { return s.viewer.GotMarked("state", "id", nil, m, s.now) }
	if first, second := got(r.WillMark()), got(r.WillMark()); !first || second {
		t.Errorf("the published will repeats the shown one: %t, and itself: %t", first, second)
	}
	s.Remove(s.now, "5")
	s.after(lingerFor)
	got(Mark{Birth, r.Source()})
	s.after(0, "again id")
	next := s.record("a", 6, "there", withBirth)
	s.sight.Arrived(next.Connection)
	s.after(0, "birth 6")

	for m, outdated := range map[Mark]bool{r.WillMark(): true, next.WillMark(): false, {Birth, r.Source()}: false} {
		parsed, ok := MarkIn([]wire.Header{{Key: MarkHeader, Value: m.String()}})
		if !ok || parsed != m || m.Outdated("yonder", s.sight) != outdated || m.Outdated("there", s.sight) {
			t.Errorf("%v comes back as %v, and is outdated: %t", m, parsed, !outdated)
		}
	}
	_, absent := MarkIn(nil)
	if _, malformed := MarkIn([]wire.Header{{Key: MarkHeader, Value: "will"}}); absent || malformed || new(Record).WillMark().Kind != Will {
		t.Error("a mark is found where none is")
	}
}

func TestADeviceIsKnownByItsClientIDOrItsWill(t *testing.T) {
	for next, follows := range map[Source]bool{{1, 9, 6}: true, {9, 2, 6}: true, {9, 9, 6}: false, {1, 2, 5}: false} {
		if next.follows(Source{1, 2, 5}) != follows {
			t.Errorf("%+v follows: %t", next, !follows)
		}
	}
}

func TestABoardRemembersOnlySoManyRetractedWills(t *testing.T) {
	s := newScene(t)
	for since := range uint64(maxShown + 5) {
		s.record(fmt.Sprint(since), since+1, "there", nil)
	}
	s.Advance(s.now, s.sight)
	s.Advance(s.now.Add(Grace), s.sight)
	for e := range s.Entries() {
		s.Remove(s.now.Add(Grace), e.Key)
	}
	s.Advance(s.now.Add(Grace+lingerFor), s.sight)
	if got := s.RetractedSince(s.now); len(got) != maxShown || got[0].Source.Since != 6 {
		t.Errorf("%d are remembered, from %+v on", len(got), got[0])
	}
}

func TestAViewerAwaitsOnlySoManyBirths(t *testing.T) {
	s := newScene(t)
	var shown []Shown
	for i := range maxShown + 5 {
		shown = append(shown, Shown{Topic: fmt.Sprint(i), Awaits: true})
	}
	s.viewer = s.Viewer(shown)
	s.after(0)
	if s.viewer.Confirm(); len(s.viewer.Save()) != maxShown {
		t.Errorf("it awaits %d", len(s.viewer.Save()))
	}
}

func TestABirthOfAnotherDeviceMakesNoWillUnsure(t *testing.T) {
	s := newScene(t)
	will := Shown{Topic: "state", Source: Source{Client: 1, Will: 1, Since: 5}, Awaits: true, Published: true}
	for birth, unsure := range map[Source]bool{{2, 2, 4}: false, {1, 1, 4}: true, {1, 1, 5}: true} {
		v := s.Viewer([]Shown{will})
		v.GotMarked("state", "", nil, Mark{Birth, birth}, s.now)
		if got := v.Save(); len(got) != 1 || got[0].Unsure != unsure {
			t.Errorf("after the birth of %v it has %+v", birth, got)
		}
	}
}
