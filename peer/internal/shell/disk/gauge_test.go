package disk

import (
	"testing"
	"testing/synctest"
)

func TestAFileSystemThatHangsIsMeasuredOnceAndBlocksNoCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answers := make(chan Space)
		g := Gauge{space: func() Space { return <-answers }}
		g.Measure(t.Context())
		g.Measure(t.Context()) // A second measurement would remain blocked, and fail the test.
		want := Space{Total: 100, Free: 1}
		answers <- want
		synctest.Wait()
		if g.Last() != want {
			t.Errorf("the space is %+v, want %+v", g.Last(), want)
		}
	})
}
