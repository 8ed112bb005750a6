package node

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAWorkerOnASmallMachineLeavesEvictedJobsToALargeOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newWorkshop(t, 2, func(i int, c *Config) {
			if i == 1 {
				c.RetainBytes = MinRetainBytes
			}
		})
		small, large := s.nodes[0], s.nodes[1]
		_, leave := s.employ(large, billing)
		s.publish(1, large)
		s.wantAll(0)
		leave()
		s.publish(5, large)
		for range 2 * MinRetainBytes / (32 << 10) {
			_, err := large.Send(t.Context(), Post{Topic: "camera", Text: make([]byte, 32<<10)})
			must(t, err)
			time.Sleep(100 * time.Millisecond)
		}

		s.employ(small, billing)
		time.Sleep(time.Minute)
		list, err := small.Readers(t.Context())
		must(t, err)
		if len(list) != 1 || len(list[0].Members) != 1 || list[0].Members[0].WaitsFor != large.Name() {
			t.Fatalf("the readers are %+v", list)
		}
		_, leave = s.employ(large, billing)
		s.wantAll(0)
		leave()
		s.publish(1, large)
		s.wantAll(0)
	})
}

// newLongStandby returns a site whose only worker stands by at the small machine. More jobs wait
// there than its queue can hold.
func newLongStandby(t *testing.T) (s *workshop, large *testNode) {
	t.Helper()
	s = newWorkshop(t, 2, func(i int, c *Config) {
		if i == 1 {
			c.RetainBytes = MinRetainBytes
		}
	})
	small, large := s.nodes[0], s.nodes[1]
	_, leave := s.employ(large, billing)
	s.publish(1, large)
	s.wantAll(0)
	leave()
	s.publish(1, large)
	for range 2 * MinRetainBytes / (32 << 10) {
		_, err := large.Send(t.Context(), Post{Topic: "camera", Text: make([]byte, 32<<10)})
		must(t, err)
		time.Sleep(100 * time.Millisecond)
	}
	s.publish(2100, large)
	w, _ := s.employ(small, billing)
	time.Sleep(time.Minute)
	if working, _ := w.Working(); working {
		t.Fatal("the worker does not stand by, although its log evicts nothing")
	}
	return s, large
}

func TestALongBacklogWaitsForALargeMachineWhileTheSmallLogIsUnchanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, large := newLongStandby(t)
		s.employ(large, billing)
		s.wantAll(0)
	})
}

func TestALongBacklogEndsTheStandbyWhenTheSmallLogGrows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, large := newLongStandby(t)
		_, err := large.Send(t.Context(), Post{Topic: "camera", Text: []byte("x")})
		must(t, err)
		s.until(30*time.Second, "only the evicted job is skipped", func() bool { skipped, _ := s.counts(); return skipped == 1 })
	})
}
