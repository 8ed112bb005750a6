package node

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/peer/keys"
)

func wantDeadline(t *testing.T, err error, why string) {
	t.Helper()
	if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), why) {
		t.Errorf("the error is %v, want a deadline and %q", err, why)
	}
}

func TestADeadlineNamesAForgottenKey(t *testing.T) {
	file := writeKeys(t, filepath.Join(t.TempDir(), "key"), keys.Generate())
	synctest.Test(t, func(t *testing.T) {
		l := newLAN(t, 1, 3, func(i int, cfg *Config) {
			if i == 1 { // only one, since a TLS handshake would stop the virtual clock
				cfg.Keys = newRing(t, file)
			}
		})
		time.Sleep(20 * time.Second)
		soon := func() context.Context {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			t.Cleanup(cancel)
			return ctx
		}
		const why = "it has none of this peer's keys"
		keyed := l.nodes[0]
		wantDeadline(t, keyed.WaitForPeer(soon()), why)
		_, err := keyed.Send(soon(), Post{Text: []byte("a"), Copies: 2})
		wantDeadline(t, err, why)
		wantDeadline(t, keyed.Flush(soon()), why)
		_, err = l.ask(soon(), keyed, Post{Topic: "a"}).Next()
		wantDeadline(t, err, why)
		if !os.IsTimeout(err) {
			t.Errorf("%v is no timeout", err)
		}
		_, err = l.ask(soon(), l.nodes[1], Post{Topic: "a"}).Next()
		wantDeadline(t, err, "a peer is outside the mesh")
	})
}

func TestAFailureIsNoAnswerAndExplainsTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := meshOf(t, 2, nil)
		asker, other := l.nodes[0], l.nodes[1]
		requests := l.listenTo(asker, "drawer")
		go func() {
			for request := range requests.All(t.Context()) {
				notice := Post{Topic: ReplyTopic(request.Headers) + "/failed", Text: []byte("jammed"), Transient: true}
				if _, err := asker.Send(t.Context(), notice); err != nil {
					t.Error(err)
				}
			}
		}()
		_, err := l.ask(t.Context(), asker, Post{Topic: "drawer"}).Next()
		wantDeadline(t, err, asker.Name()+` failed: "jammed"`)

		l.respond(other, "drawer")
		answered := l.ask(t.Context(), asker, Post{Topic: "drawer"})
		if m, err := answered.Next(); err != nil || m.Name != other.Name() {
			t.Errorf("the answer is %q of %s (%v)", m.Text, m.Name, err)
		}
		for _, answers := range []*Answers{answered, l.ask(t.Context(), asker, Post{Topic: "nobody"})} {
			if _, err := answers.Next(); err != context.DeadlineExceeded {
				t.Errorf("with nothing to explain, the error is %v", err)
			}
		}
	})
}
