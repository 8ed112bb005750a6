package watch

import (
	"strings"
	"testing"
)

func TestManyOthersAreOneLine(t *testing.T) {
	others := []Other{{Peer: 2, Name: "peer-2", Why: "killed 1.2 s before this was published"}}
	for n := 4; n <= 9; n++ {
		if n != 6 {
			others = append(others, Other{Peer: n, Name: "peer-" + itoa(n), Why: "stopped " + itoa(n) + ".5 s before this was published"})
		}
	}
	others = append(others, Other{Peer: 10, Name: "peer-10", Why: "stopped 1m5s before this was published"}, Other{Peer: 11, Name: "peer-11", Why: "had not started"})
	var b strings.Builder
	writeOthers(&b, others)
	want := "not expected at peer-2: killed 1.2 s before this was published\n" +
		"not expected at peer-4: stopped 4.5 s before this was published\n" +
		"not expected at peer-11: had not started\n" +
		"nor at 5 other peers, for reasons like these\n"
	if b.String() != want {
		t.Errorf("it says\n%s\nwant\n%s", b.String(), want)
	}
}

func TestManyWhoMissAMessageAreOneLine(t *testing.T) {
	a := &Account{Missing: []Missing{{Name: "peer-1", Why: "paused"}}}
	for n := 2; n <= 60; n++ {
		a.Missing = append(a.Missing, Missing{Name: "peer-" + itoa(n), Why: "cut off"})
	}
	want := "missed by peer-1 (paused), peer-2, peer-3, peer-4, peer-5, peer-6, peer-7 and 53 more (cut off)"
	if got := a.Missed(); got != want {
		t.Errorf("it says %q, want %q", got, want)
	}
}
