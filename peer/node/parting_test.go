package node

import (
	"bytes"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestAStoppedMachineIsNotMissedForMessagesThatTheSiteHasEvicted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const small = 1 << 20
		l := meshOf(t, 2, func(i int, c *Config) {
			newMachine(t).configure(i, c)
			c.RetainBytes = small
		})
		office, till := l.nodes[0], l.nodes[1]
		till.sendSome(t, 1)
		must(t, till.Close())
		for range 4 * small / 10_000 {
			_, err := office.Send(t.Context(), Post{Topic: "big", Text: bytes.Repeat([]byte("x"), 10_000)})
			must(t, err)
			time.Sleep(100 * time.Millisecond)
		}
		larger := l.start(3, 1, newMachine(t).configure)
		time.Sleep(2 * time.Minute)
		sub, err := larger.Listen(ListenOptions{History: true, ToEnd: true})
		must(t, err)
		defer sub.Close()
		for err == nil {
			_, err = sub.Next(t.Context())
		}
		if w := sub.Incomplete(); err != io.EOF || w != nil && w.Cause == "unreached" {
			t.Errorf("the read ends with %v, and says %+v", err, w)
		}
	})
}
