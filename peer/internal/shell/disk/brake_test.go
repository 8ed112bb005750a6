package disk

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestLinksWaitForASlowDiskAndNotForOneThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b Brake
		wantWait := func(want time.Duration) {
			t.Helper()
			began := time.Now()
			if b.Wait(); time.Since(began) != want {
				t.Errorf("it waits %v, want %v", time.Since(began), want)
			}
		}
		wantWait(0)
		b.Set(true, 1)
		time.AfterFunc(stuckAfter/4, func() { b.Set(true, 2) })
		wantWait(stuckAfter / 4)
		wantWait(stuckAfter)
		b.Set(true, 2)
		wantWait(0)
	})
}
