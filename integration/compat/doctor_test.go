//go:build unix

package compat_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// doctorAmongOldPeers has today's doctor find two old peers by multicast, and then by the address of one alone.
func doctorAmongOldPeers(t *testing.T, old, current build, keyFile string) {
	group := fmt.Sprintf("239.255.%d.%d:%d", rand.IntN(250), 1+rand.IntN(250), 20000+rand.IntN(12000))
	a, b := newMachine(t, "a", group, keyFile), newMachine(t, "b", group, keyFile)
	a.start(t, old.peer)
	b.start(t, old.peer)
	a.awaitLink(t)
	b.awaitLink(t)
	seed := a.flags[slices.Index(a.flags, "--listen")+1]
	for _, more := range [][]string{nil, {"--group", "none", "--join", seed}} {
		// It exits with 0, and takes the whole command line of a peer.
		out := output(t, current.peer, slices.Concat([]string{"doctor"}, a.flags, more)...)
		var report struct {
			Peers []struct {
				Name, Dial  string
				DialBack    string `json:"dial_back"`
				LargeFrames string `json:"large_frames"`
			}
		}
		must(t, json.Unmarshal(out, &report))
		if got, want := fmt.Sprint(report.Peers), "[{a ok yes yes} {b ok yes yes}]"; got != want {
			t.Errorf("with %q the peers are %s, want %s:\n%s", more, got, want, out)
		}
	}
	for _, m := range []*machine{a, b} {
		printed, err := os.ReadFile(filepath.Join(m.dir, "out"))
		if err != nil || len(printed) > 0 {
			t.Errorf("%s printed %q (%v)", m.name, printed, err)
		}
	}
}
