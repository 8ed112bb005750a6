package mqtt

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"hearsay/peer/node"
)

func TestReadersCountsTheBacklogOfEachOfManySleepingSessions(t *testing.T) {
	const sessions = 40
	withLAN(t, 0, func(l *lan) {
		p := l.add(node.Config{}, Config{})
		for i := range sessions {
			d := p.connect(strconv.Itoa(i), persistent)
			d.subscribe(1, fmt.Sprint("d/", i))
			d.leave()
		}
		for round := 1; round <= 2; round++ {
			for i := range sessions {
				p.sendEach("other", "x")
				p.sendEach(fmt.Sprint("d/", i), []string{"a", "b"}[:i%3]...)
			}
			time.Sleep(time.Minute)
			list, err := p.Readers(l.t.Context())
			if err != nil || len(list) != sessions {
				l.t.Fatalf("got %d readers (%v)", len(list), err)
			}
			for _, r := range list {
				i, err := strconv.Atoi(r.Name)
				must(l.t, err)
				if want := uint64(i % 3 * round); r.Waiting != want || r.More || r.Missed > 0 {
					l.t.Errorf("got %+v, want exactly %d waiting messages", r, want)
				}
			}
		}
	})
}
