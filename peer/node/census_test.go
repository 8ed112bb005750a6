package node

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// timedMembers returns the result of Members, and how long that took.
func (n *testNode) timedMembers(t *testing.T) (MemberList, time.Duration) {
	t.Helper()
	began := time.Now()
	list, err := n.Members(t.Context())
	must(t, err)
	return list, time.Since(began)
}

func TestMembersEndsWhenAllHaveAnswered(t *testing.T) {
	for name, edit := range map[string]func(int, *Config){"listed": onRoster, "unlisted": nil} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := meshOf(t, siteSize, edit)
				if list, took := l.nodes[0].timedMembers(t); len(list.Members) != siteSize || took > DefaultMembersFor/2 {
					t.Errorf("it lists %d of %d peers after %v", len(list.Members), siteSize, took)
				}
			})
		})
	}
}

func TestMembersWaitsForASilentNeighborAndForAMissingMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := meshOf(t, 3, onRoster)
		l.isolate(l.nodes[2])
		if list, took := l.nodes[0].timedMembers(t); len(list.Silent) != 1 || took < DefaultMembersFor {
			t.Errorf("while the link stands, it ends after %v with %+v", took, list)
		}
		time.Sleep(time.Minute)
		if list, took := l.nodes[0].timedMembers(t); len(list.Missing) != 1 || took < DefaultMembersFor {
			t.Errorf("once the link is gone, it ends after %v with %+v", took, list)
		}
	})
}

func TestMembersAtANodeThatHasJustStartedFindsTheMesh(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := meshOf(t, 2, nil)
		if list, took := l.start(3, 1, nil).timedMembers(t); len(list.Members) != 3 {
			t.Errorf("it lists %d of 3 peers after %v", len(list.Members), took)
		}
	})
}

func TestMembersInALoopStaysBelowTheLimitOfAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := meshOf(t, 3, onRoster)
		for i := range 3 * maxWhoAnswers {
			if list, _ := l.nodes[i%2].timedMembers(t); len(list.Members) != 3 {
				t.Fatalf("request %d gets %+v", i, list)
			}
		}
	})
}

func TestMembersDoesNotEndEarlyAfterABusySecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := meshOf(t, 3, onRoster)
		var askers sync.WaitGroup
		for range maxWhoAnswers - 2 {
			askers.Go(func() { _, _ = l.nodes[1].Members(t.Context()) })
		}
		askers.Wait()
		time.Sleep(100 * time.Millisecond)
		if _, took := l.nodes[0].timedMembers(t); took < DefaultMembersFor {
			t.Errorf("the next request ends after %v", took)
		}
		time.Sleep(2 * time.Second)
		if _, took := l.nodes[0].timedMembers(t); took > DefaultMembersFor/2 {
			t.Errorf("a later request takes %v", took)
		}
	})
}
