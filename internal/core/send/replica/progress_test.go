package replica

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

func TestAPeerReportsProgressOnlyWhileItTakesOldMessages(t *testing.T) {
	log := journal.New(began, 1<<20, time.Hour)
	o := &journal.Origin{ID: origin}
	log.Meet(o)
	s := linked("10.0.0.1:49152")
	s.LinkUp(2, netip.MustParseAddrPort("10.0.0.2:49152")) // it has sent no note, so it would misread ours
	s.ReportProgress(began, &log)
	const none = -1
	for _, step := range []struct {
		why           string
		at, published time.Duration
		want          []wire.Conn
	}{
		{"a message on time", time.Second, time.Second, nil},
		{"it has grown old, and no other has come", 5 * time.Second, none, nil},
		{"an old message", 6 * time.Second, time.Second, []wire.Conn{1}},
		{"another within a second", 6500 * time.Millisecond, time.Second, nil},
		{"a second later", 7 * time.Second, none, []wire.Conn{1}},
		{"the line has stalled", 8 * time.Second, none, nil},
	} {
		if step.published != none {
			log.Append(o, journal.Entry{Published: step.published}, &wire.Msg{Seq: o.Upto + 1, Hops: 1}, step.at)
		}
		s.ReportProgress(began.Add(step.at), &log)
		var told []wire.Conn
		s.Sends(func(conn wire.Conn, _ []wire.Note) { told = append(told, conn) })
		if !slices.Equal(told, step.want) {
			t.Errorf("%s: links %v are told, want %v", step.why, told, step.want)
		}
	}
}

func TestAnOldQuestionIsRepeatedOnceASecond(t *testing.T) {
	s := linked("10.0.0.1:49152")
	s.Begin(span(1, 1), 1)
	s.Ask(began, false)
	now := began.Add(time.Minute)
	if pause := s.Ask(now, false).Sub(now); pause != askAtLeastEvery {
		t.Errorf("the pause is %v", pause)
	}
}

func TestBytesOnALinkWithABacklogAreProgress(t *testing.T) {
	s := linked("10.0.0.1:49152", "10.0.0.2:49152")
	p := s.Begin(span(1, 1), 2)
	s.Draining(began.Add(time.Second), 1)
	s.Draining(began.Add(time.Second), 9)
	if got := s.Coming(p, began, false); got != 1 {
		t.Errorf("%d copies are coming", got)
	}
}
