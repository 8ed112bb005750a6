package news

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/watch"
)

// story feeds a model by hand, as a lab that only watches does, and reads its log.
type story struct {
	t     *testing.T
	now   time.Time
	model *watch.Model
	log   Log
	alive []int
}

func newStory(t *testing.T) *story {
	log := Log{Page: "PAGE", Jaeger: "JAEGER", RestFor: 2 * time.Second}
	return &story{t: t, now: time.Unix(1000, 0), model: watch.NewModel(watch.Config{}), log: log}
}

func id(peer int) string { return fmt.Sprintf("%032d", peer) }

func (s *story) event(kind fleet.Kind, peer int, far, reason string) {
	s.model.Event(fleet.Event{At: s.now, Kind: kind, Peer: peer, Run: 1, Far: far, Reason: reason})
}

func (s *story) join(peer int) {
	s.event(fleet.Started, peer, id(peer), "")
	for _, other := range s.alive {
		s.event(fleet.LinkUp, peer, id(other), "out")
		s.event(fleet.LinkUp, other, id(peer), "in")
	}
	s.alive = append(s.alive, peer)
}

func (s *story) end(peer int, how, reason string) {
	s.event(fleet.Ended, peer, "", how)
	s.alive = slices.DeleteFunc(s.alive, func(n int) bool { return n == peer })
	for _, other := range s.alive {
		s.event(fleet.LinkDown, other, id(peer), reason)
	}
}

// want lets time pass, and compares what is logged in it.
func (s *story) want(during time.Duration, want ...string) {
	s.t.Helper()
	var got []string
	for end := s.now.Add(during); s.now.Before(end); s.now = s.now.Add(250 * time.Millisecond) {
		s.model.Flush(s.now)
		got = append(got, s.log.Look(s.now, s.model)...)
	}
	if !slices.Equal(got, want) {
		s.t.Errorf("the log has %q, want %q", got, want)
	}
}

func rest(peers int) string {
	return fmt.Sprintf("meshed: %d peers in one mesh. Page: PAGE   Jaeger: JAEGER", peers)
}

func TestTheLogRestsOnATrueLine(t *testing.T) {
	s := newStory(t)
	for peer := 1; peer <= 3; peer++ {
		s.join(peer)
		s.want(time.Second)
	}
	s.want(5*time.Minute, rest(3))
	for peer := 4; peer <= 9; peer++ {
		s.join(peer)
		s.want(time.Second, fmt.Sprintf("peer-%d joined", peer))
		s.want(2 * time.Second)
	}
	s.want(time.Minute, "in all, 6 peers joined", rest(9))
	for peer := 9; peer > 5; peer-- {
		s.end(peer, "stop", "goodbye")
		s.want(time.Second, fmt.Sprintf("peer-%d left", peer))
	}
	s.want(time.Minute, "in all, 4 peers left", rest(5))
	s.end(5, "stop", "goodbye")
	s.want(250 * time.Millisecond)
	s.end(4, "stop", "goodbye")
	s.want(time.Minute, "peer-4, peer-5 left", rest(3))
	s.end(3, fleet.Gone, "reset")
	s.want(time.Second, "peer-3 died")
}

// meshedStory returns peers that have been at rest for a minute.
func meshedStory(t *testing.T, peers int) *story {
	s := newStory(t)
	for peer := 1; peer <= peers; peer++ {
		s.join(peer)
	}
	s.want(time.Minute, rest(peers))
	return s
}

func TestAJoinIsToldBeforeALaterFault(t *testing.T) {
	s := meshedStory(t, 3)
	s.join(4)
	s.want(250 * time.Millisecond)
	s.event(fleet.Paused, 2, "", "")
	s.want(time.Second, "peer-4 joined", "peer-2 stopped answering")
}

func TestOnlyARunningPeerIsSaidToHaveFetchedMessages(t *testing.T) {
	s := meshedStory(t, 2)
	peers := []watch.PeerView{
		{Peer: fleet.Peer{Number: 1, Run: 2, Name: "peer-1"}, CaughtUp: "has fetched 3 messages"},
		{Peer: fleet.Peer{Number: 2, Run: 2, Name: "peer-2", Alive: true}, CaughtUp: "has fetched 3 messages"},
	}
	if got := s.log.catchUps(peers); !slices.Equal(got, []string{"peer-2 has fetched 3 messages"}) {
		t.Errorf("the log has %q", got)
	}
}

func TestWhatTheLabDoesItselfChangesOnlyTheLineOnTheMesh(t *testing.T) {
	s := newStory(t)
	s.join(1)
	s.want(time.Minute, "one peer, which waits for others. Page: PAGE   Jaeger: JAEGER")
	s.model.Event(fleet.Did(s.now, fleet.Of(fleet.Start, 2)))
	s.join(2)
	s.model.Event(fleet.Did(s.now, fleet.Of(fleet.Kill, 2)))
	s.end(2, "kill", "reset")
	s.model.Event(fleet.Did(s.now, fleet.Of(fleet.Start, 3)))
	s.join(3)
	s.want(time.Minute, "meshed: 2 peers in one mesh. Page: PAGE   Jaeger: JAEGER")
}

func TestPeersThatDoNotMeshAreReportedOnce(t *testing.T) {
	s := newStory(t)
	s.event(fleet.Started, 1, id(1), "")
	s.event(fleet.Started, 2, id(2), "")
	s.want(5*time.Minute, "not meshed after 1m0s: "+s.model.Figures().Why)
}
