package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// failWith makes n report a failure for each request on a topic. If the notice says "retry", a reply follows.
func failWith(t *testing.T, n *testNode, topic string, headers ...Header) {
	requests, err := n.Listen(ListenOptions{Topics: []string{topic}})
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		for request := range requests.All(t.Context()) {
			_, err := n.Send(t.Context(), Post{Topic: ReplyTopic(request.Headers) + "/failed", Text: []byte("jammed"), Headers: headers, Transient: true})
			if err == nil && slices.Contains(headers, Header{Key: "retry", Value: "true"}) {
				_, err = n.Reply(t.Context(), &request, Post{Text: []byte("open")})
			}
			if err != nil {
				t.Error(err)
			}
		}
	}()
}

func TestOnlyTheLastFailureOfAGroupEndsTheWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := meshOf(t, 2, nil)
		group := Header{Key: "consumer-group", Value: "doors"}
		failWith(t, l.nodes[1], "single")
		failWith(t, l.nodes[1], "group", group)
		failWith(t, l.nodes[1], "retry", group, Header{Key: "retry", Value: "true"})
		for topic, want := range map[string]struct{ fails, early bool }{"single": {true, false}, "group": {true, true}, "retry": {false, true}} {
			began := time.Now()
			answers := l.ask(t.Context(), l.nodes[0], Post{Topic: topic})
			shownAfter := time.Hour
			answers.OnFailure = func(Failure) { shownAfter = time.Since(began) }
			_, err := answers.Next()
			_, failed := errors.AsType[*FailureError](err)
			early := time.Since(began) < DefaultAskFor/2
			if failed != want.fails || errors.Is(err, context.DeadlineExceeded) != want.fails || early != want.early || shownAfter > DefaultAskFor/2 {
				t.Errorf("%s: the failure is shown after %v, and the wait ends after %v with %v", topic, shownAfter, time.Since(began), err)
			}
		}
	})
}

func TestAllAnswersEndWithTheFailuresThatRemain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := meshOf(t, 3, nil)
		failWith(t, l.nodes[1], "update", Header{Key: "consumer-group", Value: "tills"})
		failWith(t, l.nodes[2], "update", Header{Key: "retry", Value: "true"})
		answers := l.ask(t.Context(), l.nodes[0], Post{Topic: "update"})
		if got := slices.Collect(answers.All()); len(got) != 1 || string(got[0].Text) != "open" {
			t.Errorf("the answers are %v", got)
		}
		failed, _ := errors.AsType[*FailureError](answers.Err())
		if want := []Failure{{Name: l.nodes[1].Name(), Reason: "jammed", Group: "tills"}}; failed == nil || !slices.Equal(failed.Failures, want) {
			t.Errorf("the error is %v, want %v", answers.Err(), want)
		}
	})
}

func TestTheFailuresOfARequestAreBounded(t *testing.T) {
	var fs failures
	for i := range 2 * maxFailures {
		fs.add(&Message{Name: fmt.Sprint("till", i), Text: []byte(strings.Repeat("x", 2*maxReason))})
	}
	if text := fs.err().Error(); len(fs.list) != maxFailures || len(text) > 2*maxNamedFailures*maxReason || !strings.Contains(text, "1014 more") {
		t.Errorf("%d failures have the text %q", len(fs.list), text)
	}
}
