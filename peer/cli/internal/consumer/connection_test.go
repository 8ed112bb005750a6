package consumer

import (
	"errors"
	"io"
	"log/slog"
	"testing"
)

type hungUp struct{ error }

func (hungUp) NoAnswer() {}

func TestAPeerThatWasBusyMayHangUpOnce(t *testing.T) {
	c := connection{log: slog.New(slog.DiscardHandler)}
	if c.isTemporary(hungUp{io.EOF}) {
		t.Error("it waits for a peer that has never answered")
	}
	c.lost(t.Context(), errors.New("restoring saved messages"))
	if !c.isTemporary(hungUp{io.EOF}) {
		t.Error("it gives up a peer that it has promised to wait for")
	}
}
