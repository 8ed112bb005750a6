package overlay

import (
	"testing"

	"hearsay/internal/core/wire"
)

func TestACrowdOfSendersDoesNotDrownTheAnswer(t *testing.T) {
	kinds := map[string]option{
		"send-only":   func(c *Config) { c.SendOnly = true },
		"short-lived": func(c *Config) { c.ShortLived = true },
	}
	seekingSender := func(a *wire.Announcement) { a.Slots, a.Seeking = wire.Slots{}, true }
	for kind, ours := range kinds {
		t.Run(kind, func(t *testing.T) {
			c := newTalk(t, ours)
			for i := range 2 * crowdBurst {
				c.announced(byte('A'+i%26), seekingSender)
			}
			c.announced('a')
			c.wantAmong("the one peer that serves is dialled", "dial a")
		})
	}
}
