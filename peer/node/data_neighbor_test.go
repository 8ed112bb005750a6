package node

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/peer/node/internal/folder"
)

func TestAPeerWithDataWarnsOfANeighborThatKeepsLess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		machines := []*machine{newMachine(t), newMachine(t)}
		l := newLAN(t, 1, 2, func(i int, c *Config) {
			machines[i-1].configure(i, c)
			if i == 1 {
				c.Log = slog.New(slog.NewTextHandler(&log, nil))
			}
		})
		logged := func() (text string) {
			l.until(time.Minute, "a mesh", l.meshed)
			time.Sleep(2 * folder.WindowToldWithin)
			must(t, l.nodes[0].call(t.Context(), func(time.Time) { text = log.String() })) // the loop writes it
			return text
		}
		if text := logged(); strings.Contains(text, folder.KeepsLessText) {
			t.Errorf("it warns of an equal:\n%s", text)
		}
		l.start(3, 1, nil)
		if text := logged(); strings.Count(text, folder.KeepsLessText) != 1 || !strings.Contains(text, "retain=10m0s") {
			t.Errorf("it does not warn once of a peer without a disk:\n%s", text)
		}
	})
}
