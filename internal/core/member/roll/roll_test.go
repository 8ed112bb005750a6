package roll

import (
	"math/rand/v2"
	"testing"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/wire"
)

var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func TestEachNameHasATopicAndComesBack(t *testing.T) {
	for _, name := range []string{"till-3", "a+b", "#", "a/b", "100%2B"} {
		record := Record{Addr: "10.0.0.1:49152", Release: "v1", RetainMS: 5}
		for _, topic := range []string{Topic(name), namesakeTopic(name, formatID(1))} {
			got := decode(&values.Value{Topic: topic, Text: record.Text()}, start)
			if wire.CheckTopic(topic) != nil || got == nil || got.Name != name || got.Record != record {
				t.Errorf("%q has the topic %q, and comes back as %+v", name, topic, got)
			}
		}
	}
}

func TestWhatIsNoRecordIsNoMachine(t *testing.T) {
	for _, text := range []string{"", "on", `{"away_ms":-1}`, `{"retain_ms":9223372036854775807}`} {
		if got := decode(&values.Value{Topic: Topic("a"), Text: []byte(text)}, start); got != nil && got.state == listed {
			t.Errorf("%q gives %+v", text, got)
		}
	}
}

func TestAMarkLivesForTheLongerRetention(t *testing.T) {
	record := Record{RetainMS: time.Hour.Milliseconds()}
	for retain, want := range map[time.Duration]time.Duration{time.Minute: 59 * time.Minute, 2 * time.Hour: 119 * time.Minute} {
		marked, ttl := record.Mark(time.Minute, retain)
		m := Machine{Record: marked, Written: start}
		if away := m.Away(start.Add(time.Minute)); ttl != want || away != 2*time.Minute {
			t.Errorf("with %v it lives for %v, want %v, and is away for %v", retain, ttl, want, away)
		}
	}
}

func TestAMachineThatHasJustArrivedIsNotAbsent(t *testing.T) {
	r, log := newRoster()
	for name, written := range map[string]time.Duration{"answered": 0, "gone": 0, "new": 2 * time.Second, "marked": 2 * time.Second} {
		var record Record
		if name == "marked" {
			record.AwayMS = 1
		}
		log.ValueTable().Offer(written, &values.Arrival{Head: &wire.Head{Topic: Topic(name), Version: 1}, Text: record.Text(), Seq: 1, Published: written})
	}
	if got := r.Missing(start.Add(time.Minute), start.Add(time.Second), Runs{"a": "answered"}); len(got) != 2 || got[0].Name != "gone" || got[1].Name != "marked" {
		t.Errorf("absent are %+v", got)
	}
}

func TestACallDatesAnAbsenceFromTheFirstDoubt(t *testing.T) {
	var c Call
	rng := rand.New(rand.NewPCG(1, 1))
	calls := 0
	send := func() bool { calls++; return true }
	c.Doubt(start, rng)
	c.Doubt(start.Add(time.Second), rng)
	due := c.Deadline()
	c.Advance(due.Add(-1), send)
	c.Answered("1", "too early")
	c.Advance(due, send)
	c.Answered("2", "a")
	c.Doubt(due, rng)
	result := c.Advance(c.Deadline(), send)
	if calls != 1 || result == nil || !result.DoubtedAt.Equal(start) || len(result.Answered) != 1 {
		t.Errorf("%d calls, and the result %+v", calls, result)
	}
	if gap := c.Deadline().Sub(due); gap < callEvery {
		t.Errorf("the next call is due after %v", gap)
	}
}

func TestAnotherPeersCallSettlesOnlyAnEarlierDoubt(t *testing.T) {
	for after, settled := range map[time.Duration]bool{time.Millisecond: false, callAfter: true} {
		var c Call
		c.Doubt(start, rand.New(rand.NewPCG(1, 1)))
		c.Called(start.Add(after))
		if c.Deadline().IsZero() != settled {
			t.Errorf("after %v the deadline is %v", after, c.Deadline())
		}
	}
}

func TestOnlyADoubtAboutALinkDatesAnAbsence(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	finish := func(c *Call) *Result {
		c.Advance(c.Deadline(), func() bool { return true })
		return c.Advance(c.Deadline(), nil)
	}
	var suspicious, both Call
	suspicious.Suspect(start)
	both.Suspect(start)
	linkEnded := start.Add(time.Second)
	both.Doubt(linkEnded, rng)
	both.Suspect(linkEnded.Add(time.Second))
	if !both.Deadline().Before(suspicious.Deadline()) {
		t.Errorf("a peer that has lost a link calls at %v, and one that has not at %v", both.Deadline(), suspicious.Deadline())
	}
	if r := finish(&suspicious); r.Prompt {
		t.Errorf("a suspicion alone gives %+v", r)
	}
	if r := finish(&both); !r.Prompt || !r.DoubtedAt.Equal(linkEnded) {
		t.Errorf("the end of a link gives %+v", r)
	}
}
