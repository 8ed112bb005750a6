package nemesis_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// bridgeWindow is how many messages a failover may repeat in one direction.
const bridgeWindow = 1024

// The promises of a bridge, beside lost, invented and diverged.
const (
	repeatedByCut rule = "repeated by a cut"
	beyondWindow  rule = "repeated beyond a window"
)

// A crossingHistory is what the writers of one site and the reader of the other saw.
type crossingHistory struct {
	Reader       string
	Acknowledged []string
	Begun        []string // the texts of all writes, in the order in which they began
	Got          []string
	Rounds       []crossingRound
}

// A crossingRound is one fault. It ends when all that was acknowledged during it has crossed.
type crossingRound struct {
	Fault   string
	Windows int // how many it may repeat
	Begun   int // how many writes had, at its start
	Got     int // likewise, how many messages the reader had
}

func checkCrossing(h crossingHistory) (found []anomaly) {
	written := map[string]int{}
	for i, text := range h.Begun {
		written[text] = i
	}
	seen := map[string]bool{}
	repeats := make([]int, len(h.Rounds))
	for i, text := range h.Got {
		at, sent := written[text]
		switch {
		case !sent:
			found = append(found, anomaly{invented, h.Reader, text})
		case !seen[text]:
		case h.blame(at, i) < 0:
			found = append(found, anomaly{repeatedByCut, h.Reader, text})
		default:
			repeats[h.blame(at, i)]++
		}
		seen[text] = true
	}
	for i, r := range h.Rounds {
		if repeats[i] > r.Windows*bridgeWindow {
			found = append(found, anomaly{beyondWindow, h.Reader, fmt.Sprintf("%d messages in round %d: %s", repeats[i], i+1, r.Fault)})
		}
	}
	for _, text := range h.Acknowledged {
		if !seen[text] {
			found = append(found, anomaly{lost, h.Reader, text})
		}
	}
	return found
}

// blame returns the round that may have repeated a write, by its places in Begun and Got, or -1. That is the last failover before
// the repeat, which may reach the reader late, unless the write began after that round.
func (h crossingHistory) blame(begun, got int) int {
	for i, r := range slices.Backward(h.Rounds) {
		switch {
		case r.Got > got:
		case r.Windows > 0:
			return i
		case begun >= r.Begun:
			return -1
		}
	}
	return -1
}

// checkRetained compares the retained messages of a broker with those of the site that writes them. The broker may be ahead with a
// topic's last write if that was at QoS 0, since a blackout costs its own site a minute of those.
func checkRetained(broker string, got, want, lastAtQoS0 map[string]string) (found []anomaly) {
	both := map[string]string{}
	maps.Copy(both, got)
	maps.Copy(both, want)
	for _, topic := range slices.Sorted(maps.Keys(both)) {
		ahead := got[topic] != "" && got[topic] == lastAtQoS0[topic]
		if got[topic] != want[topic] && !ahead {
			found = append(found, anomaly{diverged, broker, fmt.Sprintf("%s is %.12q, and %.12q at its own site", topic, got[topic], want[topic])})
		}
	}
	return found
}

func TestTheCheckerOfABridge(t *testing.T) {
	// a is written before a failover, and b before a cut.
	rounds := []crossingRound{{Fault: "failover", Windows: 1, Begun: 1, Got: 1}, {Fault: "cut", Begun: 1, Got: 2}}
	for got, want := range map[string]rule{
		"a b": "", "a a b": "", "a b a": "", "a": lost, "a b c": invented, "a b b": repeatedByCut,
		"a b" + strings.Repeat(" a", bridgeWindow):   "",
		"a b" + strings.Repeat(" a", bridgeWindow+1): beyondWindow,
	} {
		var rules rule
		for _, a := range checkCrossing(crossingHistory{Acknowledged: []string{"a", "b"}, Begun: []string{"a", "b"}, Got: strings.Fields(got), Rounds: rounds}) {
			rules += a.Rule
		}
		if rules != want {
			t.Errorf("%.20s: got %q, want %q", got, rules, want)
		}
	}
	there := map[string]string{"same": "1", "old": "1", "deleted": "1", "ahead": "2"}
	here := map[string]string{"same": "1", "old": "2", "new": "1", "ahead": "1"}
	if got := checkRetained("c", there, here, map[string]string{"old": "2", "ahead": "2"}); len(got) != 3 {
		t.Errorf("got %v", got)
	}
}
