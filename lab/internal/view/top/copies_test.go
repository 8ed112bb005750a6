package top

import (
	"strings"
	"testing"

	"hearsay/lab/internal/watch"
)

func TestTheSummaryCountsTheCopiesOfTheLastMessage(t *testing.T) {
	f, _ := newFake(6)
	f.status.Figures.RMR = 0.5 // the peers' counters include the lab's probes
	if got := Summary(&f.status); strings.Contains(got, "copies") {
		t.Errorf("without a message: %s", got)
	}
	f.status.Last = &watch.MessageView{Heard: 5, Owed: 5, Further: 1, Traced: true}
	if got := Summary(&f.status); !strings.Contains(got, "1.20 copies") {
		t.Errorf("with one duplicate among five deliveries: %s", got)
	}
	f.status.Last.Traced = false
	if got := Summary(&f.status); !strings.Contains(got, "1.50 copies") {
		t.Errorf("without the message's spans: %s", got)
	}
}
