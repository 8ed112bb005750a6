package node

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"
)

// drainFeed returns what a feed gives until there is a pause.
func drainFeed(f *Feed) (list []Message, texts []string) {
	for {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		batch, err := f.Next(ctx)
		cancel()
		if err != nil {
			return list, texts
		}
		list = append(list, batch...)
		for i := range batch {
			texts = append(texts, string(batch[i].Text))
		}
	}
}

func TestAFeedChangesItsFiltersAndResumesBehindWhatWasConfirmed(t *testing.T) {
	withReaderLAN(t, 2, time.Minute, func(l *readerLAN) {
		a, b := l.nodes[0], l.nodes[1]
		f, err := b.Feed(FeedOptions{Resumable: true})
		must(l.t, err)
		l.publish(a, "plain")
		l.keep(a, "t/kept", "value")
		values, ends, err := f.Add(l.t.Context(), "t/#", "other")
		if err != nil || len(values) != 1 || ends != nil {
			l.t.Fatalf("got %v, %v, %v", values, ends, err)
		}
		must(l.t, f.Remove(l.t.Context(), "other"))
		for _, topic := range []string{"t/1", "other", "t/2"} {
			l.post(a, Post{Topic: topic, Text: []byte(topic)})
		}
		list, texts := drainFeed(f)
		if !slices.Equal(texts, []string{"t/1", "t/2"}) {
			l.t.Fatalf("got %q", texts)
		}
		if earlier, err := b.Earlier(l.t.Context(), &list[1], "t/+", 1); err != nil || len(earlier) != 1 || earlier[0].Topic != "t/1" {
			l.t.Errorf("before the last message lies %v, %v", earlier, err)
		}
		f.Confirm(&list[0])
		if _, ends, _ := f.Add(l.t.Context(), "late"); ends[list[1].Origin] != list[1].Seq {
			l.t.Errorf("a feed that lags has the ends %v", ends)
		}
		position, atEnd := f.Position()
		resumed, err := a.Feed(FeedOptions{Topics: []string{"t/#"}, Position: position})
		must(l.t, err)
		if _, texts := drainFeed(resumed); atEnd || !slices.Equal(texts, []string{"t/2"}) {
			l.t.Errorf("got %q, and atEnd is %v", texts, atEnd)
		}
	})
}

func TestAValueThatReplacesLosesToOneThatWasSetElsewhere(t *testing.T) {
	withReaderLAN(t, 2, time.Minute, func(l *readerLAN) {
		a, b := l.nodes[0], l.nodes[1]
		first, err := a.Send(l.t.Context(), Post{Topic: "t", Keep: true, Text: []byte("first")})
		must(l.t, err)
		time.Sleep(time.Second)
		l.isolate(a)
		l.keep(b, "t", "elsewhere")
		time.Sleep(5 * time.Second)
		stale := Post{Topic: "t", Keep: true, Text: []byte("stale"), Replaces: first.ID()}
		l.post(a, stale)
		if _, err := a.Send(l.t.Context(), stale); !errors.Is(err, ErrReplaced) {
			l.t.Errorf("a second replacement gets %v", err)
		}
		l.heal()
		time.Sleep(time.Minute)
		if got := l.values(a); len(got) != 1 || string(got[0].Text) != "elsewhere" {
			l.t.Errorf("got %v", got)
		}
	})
}
