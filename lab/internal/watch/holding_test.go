package watch

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/lab/internal/fleet"
)

// stateStage is a settled mesh of four.
func stateStage(t *testing.T, disks bool) *stage {
	s := newStage(t, 1, 0)
	if disks {
		s.GiveDisks()
		s.m.env.cfg.Data = true
	}
	s.do(fleet.New(s.Peers(), 4))
	s.sleep(5 * time.Second)
	return s
}

func (s *stage) do(f fleet.Fault) {
	s.t.Helper()
	s.must(s.Do(s.t.Context(), f))
}

func (s *stage) keep(from int, topic, text string) string {
	s.t.Helper()
	p, err := s.Post(s.t.Context(), from, fleet.Post{Topic: topic, Keep: true, Text: []byte(text)})
	s.must(err)
	s.sleep(time.Second)
	return p.ID
}

func (s *stage) readTables() *Tables {
	for _, p := range s.Peers() {
		question := s.m.askTable(p.Number)
		if values, err := s.Values(s.t.Context(), p.Number); err == nil {
			s.m.tables.takeTable(question, values)
		}
	}
	s.m.feed.makeExact()
	s.m.Flush(s.Now())
	return s.m.State().Tables
}

func (s *stage) wantHeld(id, held, now string) {
	s.t.Helper()
	s.readTables()
	if a := s.account(id); a.Held != held || a.Now != now {
		s.t.Errorf("%q is held %s and %q, want %s and %q", a.Text, a.Held, a.Now, held, now)
	}
}

func (s *stage) wantTopic(want string) {
	s.t.Helper()
	topic := s.readTables().Topics[0]
	got := topic.State
	for _, v := range topic.Versions {
		got += fmt.Sprint(" ", v.Text, v.Peers, v.OnDisk, v.Gone)
	}
	if got != want {
		s.t.Errorf("the topic is %s, want %s", got, want)
	}
}

func TestASplitBrainDivergesAndOneWriteIsReplaced(t *testing.T) {
	s := stateStage(t, false)
	s.keep(1, "milk", "0.99")
	s.wantTopic("same 0.99[1 2 3 4] [] []")
	s.do(fleet.Split([]int{1, 2}, []int{3, 4}))
	s.sleep(5 * time.Second)
	loser := s.keep(1, "milk", "1.09")
	winner := s.keep(3, "milk", "1.19")
	s.wantTopic("diverged 1.09[1 2] [] [] 1.19[3 4] [] []")
	s.wantHeld(winner, "!!hh", "")
	s.do(fleet.Of(fleet.Heal))
	s.sleep(15 * time.Second)
	s.wantTopic("same 1.19[1 2 3 4] [] []")
	s.wantHeld(loser, "rrrr", "replaced")
	s.wantHeld(winner, "hhhh", "")
	if got := s.readTables().Topics[0].Replaced; !slices.Equal(got, []string{"0.99", "1.09"}) {
		t.Errorf("replaced are %q", got)
	}
	deletion := s.keep(2, "milk", "")
	s.wantTopic("deleted")
	s.wantHeld(winner, "rrrr", "replaced")
	s.wantHeld(deletion, "hhhh", "")
}

func TestATableThatWasReadBeforeAWriteDoesNotReplaceIt(t *testing.T) {
	s := stateStage(t, false)
	s.keep(1, "milk", "0.99")
	s.readTables()
	if a := s.account(s.keep(1, "milk", "1.09")); a.Held != "hhhh" {
		t.Errorf("it is held %s", a.Held)
	}
}

func TestABlackoutWithoutDisksLeavesEverythingGone(t *testing.T) {
	s := stateStage(t, false)
	plain := s.say(1, "hello")
	value := s.keep(2, "milk", "0.99")
	s.wantHeld(plain, "hhhh", "")
	s.do(fleet.Fault{Kind: fleet.Kill, Peers: []int{1, 2, 3, 4}, Power: true})
	s.sleep(time.Second)
	s.wantTopic("gone 0.99[] [] [1 2 3 4]")
	s.do(fleet.Of(fleet.Start, 1, 2, 3, 4))
	s.sleep(15 * time.Second)
	s.wantTopic("gone")
	s.wantHeld(plain, "xxxx", "gone")
	s.wantHeld(value, "xxxx", "gone")
	if state := s.m.State(); state.Figures.Gone != 2 || len(state.Grid.Now["gone"]) != 2 {
		t.Errorf("%d are gone: %+v", state.Figures.Gone, state.Grid)
	}
}

func TestABlackoutWithDisksLosesNothing(t *testing.T) {
	s := stateStage(t, true)
	plain := s.say(2, "hello")
	value := s.keep(3, "milk", "0.99")
	s.sleep(5 * time.Second)
	s.wantHeld(value, "hhhh", "")
	s.do(fleet.Fault{Kind: fleet.Kill, Peers: []int{1, 2, 3, 4}, Power: true})
	s.sleep(time.Second)
	s.wantTopic("on-disk 0.99[] [1 2 3 4] []")
	s.wantHeld(plain, "dddd", "on-disk")
	s.do(fleet.Of(fleet.Start, 1, 2, 3, 4))
	s.sleep(15 * time.Second)
	s.wantTopic("same 0.99[1 2 3 4] [] []")
	s.wantHeld(plain, "hhhh", "")
	if gone := s.m.Figures().Gone; gone != 0 {
		t.Errorf("%d are gone", gone)
	}
}

func TestAMessageOutlivesARollingRestart(t *testing.T) {
	s := stateStage(t, false)
	id := s.say(1, "hello")
	for n := 1; n <= 4; n++ {
		s.sleep(2 * time.Second)
		s.do(fleet.Of(fleet.Stop, n))
		s.do(fleet.Of(fleet.Start, n))
	}
	s.sleep(2 * time.Second)
	s.wantHeld(id, "pppp", "")
	status, err := s.Status(t.Context(), 4)
	if err != nil || status.Messages.Retained != 1 {
		t.Errorf("the estimate is wrong: %+v, %v", status.Messages, err)
	}
}

func TestTopicsBeyondTheLimitAreComparedAsAWhole(t *testing.T) {
	s := stateStage(t, false)
	s.do(fleet.Of(fleet.Isolate, 4))
	for i := range maxTopics + 3 {
		_, err := s.Post(t.Context(), 1, fleet.Post{Topic: fmt.Sprint("t/", i), Keep: true, Text: []byte(strings.Repeat("x", 200))})
		s.must(err)
	}
	s.sleep(5 * time.Second)
	if v := s.readTables(); len(v.Topics) != maxTopics || v.More != 3 || !v.Differ || v.Topics[0].State != "diverged" {
		t.Errorf("%d topics, %d more, differ: %v", len(v.Topics), v.More, v.Differ)
	}
	s.do(fleet.Of(fleet.Heal))
	s.sleep(15 * time.Second)
	if s.readTables().Differ {
		t.Error("the tables still differ")
	}
}

func TestBrokenLinksAreNotCounted(t *testing.T) {
	x := circle(t, 5)
	x.fault(300, fleet.Split([]int{1, 2}, []int{3, 4, 5}))
	if f := x.m.Figures(); f.Links != 4 || f.BrokenLinks != 6 || !strings.Contains(f.Shape(), "4 links and 6 broken") {
		t.Errorf("%s", f.Shape())
	}
}

func TestHealedInIsOfTheNewestFault(t *testing.T) {
	s := stateStage(t, false)
	s.do(fleet.Of(fleet.Kill, 4))
	s.sleep(5 * time.Second)
	if healed := s.m.Figures().HealedMS; healed <= 0 {
		t.Fatalf("healed in %v", healed)
	}
	for _, f := range []fleet.Fault{fleet.Of(fleet.Heal), fleet.Of(fleet.Kill, 1, 2, 3)} {
		s.do(f)
		s.sleep(time.Second)
		if healed := s.m.Figures().HealedMS; healed >= 0 {
			t.Errorf("after %v: healed in %v", f, healed)
		}
	}
}

// A lab that only watches learns of an end after the neighbors have got over it. Beyond announcedFor they do not date it.
func TestAFaultThatTheLabMissedIsNotTimed(t *testing.T) {
	for _, reason := range []string{fleet.Gone, fleet.Silent} {
		s := newStage(t, 1, 0)
		m := NewModel(Config{})
		var end fleet.Event
		s.Watch(func(e fleet.Event) {
			switch e.Kind {
			case fleet.Faulted:
			case fleet.Ended:
				end = e
			default:
				m.Event(e)
			}
		})
		s.do(fleet.New(s.Peers(), 5))
		s.sleep(5 * time.Second)
		s.do(fleet.Of(fleet.Kill, 5))
		s.sleep(announcedFor + time.Second)
		end.At = s.Now()
		end.Reason = reason
		m.Event(end)
		if state := m.State(); !state.Figures.Meshed || state.Figures.HealedMS >= 0 || strings.Contains(state.Faults[0].Text, "healed in") {
			t.Errorf("%s: healed in %v; %q", reason, state.Figures.HealedMS, state.Faults[0].Text)
		}
	}
}

func TestKeptUntilHasTheDayIfThatIsAnother(t *testing.T) {
	said := time.Date(2030, 1, 7, 12, 0, 0, 0, time.Local)
	if today, tomorrow := clockAfter(said.Add(time.Hour), said), clockAfter(said.AddDate(0, 0, 1), said); today != "13:00:00.000" || tomorrow != "Tue 8 Jan 12:00:00.000" {
		t.Errorf("%s, %s", today, tomorrow)
	}
}
