package node

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// backlogOf returns a subscription with count unread messages, whose texts count from 0.
func backlogOf(t *testing.T, l *lan, count int) *Subscription {
	sub := l.listenTo(l.nodes[0], "orders")
	for i := range count {
		_, err := l.nodes[0].Send(t.Context(), Post{Topic: "orders", Text: fmt.Append(nil, i)})
		must(t, err)
	}
	time.Sleep(time.Second)
	return sub
}

func TestALoopStopsWithinABacklog(t *testing.T) {
	for _, want := range []error{context.Canceled, ErrClosed} {
		synctest.Test(t, func(t *testing.T) {
			l := meshOf(t, 1, nil)
			sub := backlogOf(t, l, 5000)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			stop := map[error]func(){context.Canceled: cancel, ErrClosed: sub.Close}[want]
			seen := 0
			for range sub.All(ctx) {
				seen++
				if seen == 10 {
					stop()
				}
			}
			if seen != 10 || !errors.Is(sub.Err(), want) {
				t.Fatalf("the loop ended with %v after %d messages, want %v after 10", sub.Err(), seen, want)
			}
			time.Sleep(time.Second)
			rest, err := l.nodes[0].Listen(ListenOptions{Topics: []string{"orders"}, Own: true, Position: sub.Position(), ToEnd: true})
			must(t, err)
			for range rest.All(t.Context()) {
				seen++
			}
			if seen != 5000 {
				t.Errorf("after %v, both readers together got %d of 5000 messages", want, seen)
			}
		})
	}
}

func TestAnEndedContextPolls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sub := backlogOf(t, meshOf(t, 1, nil), 5)
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		for m := range sub.All(ended) {
			if string(m.Text) == "2" {
				break
			}
		}
		if rest, err := sub.Next(ended); len(rest) != 2 {
			t.Errorf("after three of five messages, Next gives %d (%v)", len(rest), err)
		}
	})
}

func TestASlowLoopGetsAllAnswersThatCameInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := meshOf(t, 3, nil)
		for _, n := range l.nodes {
			l.respond(n, "ping")
		}
		count := 0
		for range l.ask(t.Context(), l.nodes[0], Post{Topic: "ping"}).All() {
			count++
			time.Sleep(2 * DefaultAskFor)
		}
		if count != 3 {
			t.Errorf("the loop got %d of 3 answers", count)
		}
	})
}

func TestALoopOverPresenceStopsWithItsWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := meshOf(t, 1, nil).nodes[0]
		watch, err := n.Presence(t.Context(), "")
		must(t, err)
		must(t, n.Announce(t.Context(), "a", nil))
		must(t, n.Announce(t.Context(), "b", nil))
		time.Sleep(time.Second)
		var got []error
		for _, err := range watch.Changes() {
			got = append(got, err)
			watch.Close()
		}
		if len(got) != 2 || !errors.Is(got[1], context.Canceled) {
			t.Errorf("the loop got %v, want one change and the error", got)
		}
	})
}
