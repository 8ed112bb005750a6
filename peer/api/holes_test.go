package api

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/peer/node"
)

func TestAReadWithAHoleDoesNotEndCleanly(t *testing.T) {
	nightly.Long(t)
	t.Parallel()
	n, s := serveNode(t, node.Config{Name: "ann", RetainBytes: 1 << 20})
	behind := subscribe(t, NewClient(s.Addr()), node.ListenOptions{Topics: []string{"none"}}).Start
	for range 40 {
		say(t, n, strings.Repeat("x", 60<<10))
	}
	say(t, n, "last")
	for _, c := range []struct {
		query, endsWith string
		clean           bool
	}{
		{"after=" + behind, "add allow_incomplete=true", false},
		{"after=" + behind + "&allow_incomplete", `"text":"last"`, true},
		{"after=" + behind + "&notices", `"end":true`, true},
		{"since=1h", `"text":"last"`, true}, // It begins before the retention, and has at most a gap.
	} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.URL()+"/subscribe?until=now&"+c.query, nil)
		must(t, err)
		response, err := http.DefaultClient.Do(request)
		must(t, err)
		body, err := io.ReadAll(response.Body)
		must(t, response.Body.Close())
		lines := strings.Split(strings.TrimSpace(string(body)), "\n")
		last := lines[len(lines)-1]
		if (err == nil) != c.clean || !strings.Contains(last, c.endsWith) || !strings.Contains(string(body), `"text":"last"`) {
			t.Errorf("%s ends with %v after %.300s", c.query, err, last)
		}
	}
}

func TestOnlyAFaultOrACountedLossIsAHole(t *testing.T) {
	t.Parallel()
	for cause, want := range map[string]bool{"": false, "expired": false, "lost": false, "alone": false, "vanished": false, "unreached": true, "disk": true} {
		_, got := withHole(windowNotice{Incomplete: cause}, 0)
		_, afterLoss := withHole(windowNotice{Incomplete: cause}, 1)
		if got != want || !afterLoss {
			t.Errorf("%q is a hole: %t, and with a counted loss: %t", cause, got, afterLoss)
		}
	}
}
