package node

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyANodeWithHugePagesAsksForThem(t *testing.T) {
	for _, wanted := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			l := newLAN(t, 1, 2, func(_ int, c *Config) { c.HugePages = wanted })
			l.until(time.Minute, "a mesh", l.meshed)
			publisher := l.nodes[0]
			text := make([]byte, 60_000)
			for range 100 {
				if _, err := publisher.Publish(t.Context(), text); err != nil {
					t.Fatal(err)
				}
			}
			if err := publisher.Flush(t.Context()); err != nil {
				t.Fatal(err)
			}
			l.close()
			if asked := publisher.heap.grower.Asked(); (asked > 0) != wanted {
				t.Errorf("with HugePages %v a burst of 6 MB has asked for %d huge pages", wanted, asked)
			}
		})
	}
}

func TestOnlyANodeWithHugePagesCollectsGarbage(t *testing.T) {
	for _, wanted := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			l := newLAN(t, 1, 1, func(_ int, c *Config) {
				c.HugePages = wanted
				c.RetainBytes = MinRetainBytes
			})
			publisher := l.nodes[0]
			text := make([]byte, 60_000)
			for range (garbageMin + 4*MinRetainBytes) / len(text) {
				if _, err := publisher.Publish(t.Context(), text); err != nil {
					t.Fatal(err)
				}
			}
			l.close()
			if asked := publisher.heap.evictedAtRequest > 0; asked != wanted {
				t.Errorf("with HugePages %v, it has asked for a collection: %v", wanted, asked)
			}
		})
	}
}
