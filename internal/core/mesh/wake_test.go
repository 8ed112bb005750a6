package mesh

import (
	"testing"
	"time"
)

func TestAPeerThatKeepsADayReadsNothingThatWaitedThroughASleepOfFiveMinutes(t *testing.T) {
	for sleep, wantLinks := range map[time.Duration]int{4 * time.Minute: 1, 5 * time.Minute: 0} {
		l := newLAN(t, 1, 1)
		h := l.join(func(c *Config) { c.Retain = 24 * time.Hour })
		h.wake(l.now.Add(sleep))
		if got := len(h.noteLinks); got != wantLinks {
			t.Errorf("after %v the peer has %d links, want %d", sleep, got, wantLinks)
		}
	}
}
