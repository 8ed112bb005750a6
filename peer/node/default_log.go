package node

import (
	"context"
	"log/slog"
)

// defaultLog returns the logger of a node without Config.Log.
func defaultLog() *slog.Logger { return slog.New(warningsOnly{slog.Default().Handler()}) }

// warningsOnly passes warnings and errors to a handler. A program that has not asked for a log
// should learn that its disk is failing, but not of each new link.
type warningsOnly struct{ slog.Handler }

func (h warningsOnly) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn && h.Handler.Enabled(ctx, level)
}

func (h warningsOnly) WithAttrs(attrs []slog.Attr) slog.Handler {
	return warningsOnly{h.Handler.WithAttrs(attrs)}
}

func (h warningsOnly) WithGroup(name string) slog.Handler {
	return warningsOnly{h.Handler.WithGroup(name)}
}
