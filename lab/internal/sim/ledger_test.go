package sim

import (
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
)

func TestThePublicLedgerFollowsTheJudges(t *testing.T) {
	w := New(Config{Seed: 1})
	hosts := startAll(w, Options{Data: true}, Options{})
	publish(t, hosts[0], 3)
	w.Run(3 * time.Second)
	hosts[0].Kill()
	l := &w.Ledger
	if l.Published != 3 || l.Delivered != 3 || l.Acknowledged != 3 || len(l.Speakers) != 1 {
		t.Fatalf("the ledger is %+v", l)
	}
	s := l.Speakers[0]
	if want := (Life{Host: hosts[0], Run: 1, Origin: hosts[0].origin, End: w.Now(), Linked: w.Now(), name: "peer-1"}); *s.Life != want {
		t.Errorf("the run is %+v, want %+v", *s.Life, want)
	}
	if len(s.Messages) != 3 || s.Messages[0].Heard != 1 || !s.Messages[0].Acknowledged {
		t.Errorf("its messages are %+v", s.Messages)
	}

	hosts[1].reportDelivery(&journal.Message{Origin: s.Origin, Seq: 2, Text: []byte("another text")})
	if v := w.Failed(); ruleOf(v) != "unexpected" || v.Host != hosts[1] || v.From != s || v.Seq != 2 || l.Unexpected != 1 {
		t.Errorf("the violation is %+v, and %d deliveries are unexpected", v, l.Unexpected)
	}
}
