//go:build unix

package consumer

import (
	"testing"
	"testing/synctest"
	"time"

	"hearsay/peer/api"
)

func TestNoCommandStartsForAnExpiredMessage(t *testing.T) {
	h, out := newHandler(t, "", Command{Line: "echo ran"})
	h.expiry.at = time.Now().Add(-time.Millisecond)
	if got, err := h.handle(t.Context(), &api.Message{ID: "m"}); got != skipped || err != nil || out.Len() > 0 {
		t.Errorf("the outcome is %v (%v), and it prints %q", got, err, out)
	}
}

func TestRetriesEndWithTheTimeToLive(t *testing.T) {
	h, _ := newHandler(t, "", Command{Line: "false", MaxAttempts: 5})
	h.expiry.at = time.Now().Add(retryFirst)
	if got, err := h.handle(t.Context(), &api.Message{ID: "m"}); got != skipped || err != nil || h.attempts.of("m").count > 1 {
		t.Errorf("the outcome is %v (%v), after %+v", got, err, h.attempts.of("m"))
	}
}

func TestAPauseEndsWithTheTimeToLive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := expiry{at: time.Now().Add(time.Second)}
		if got := e.limit(retryLongest); got != time.Second {
			t.Errorf("the pause is %v", got)
		}
	})
}
