package run

import (
	"context"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/progname"
)

// hasLogLevel reports whether the user has chosen the log level, by its flag or its variable.
func hasLogLevel(k *kong.Context) bool {
	const flag = "log-level"
	typed := slices.ContainsFunc(k.Path, func(step *kong.Path) bool { return step.Flag != nil && step.Flag.Name == flag })
	return typed || os.Getenv(cmdflag.EnvOf(flag)) != ""
}

// warningHandler prints warnings and errors as plain lines, for a typist who has not asked for the log.
type warningHandler struct {
	out     io.Writer
	program string
	attrs   []slog.Attr
}

func (h warningHandler) Enabled(_ context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn
}

// Handle prints a line such as "* Warning: the disk is full (folder: /data)".
func (h warningHandler) Handle(_ context.Context, r slog.Record) error {
	text := "Warning: "
	if r.Level >= slog.LevelError {
		text = "Error: "
	}
	text += progname.Replace(r.Message, h.program)
	r = r.Clone()
	r.AddAttrs(h.attrs...)
	var details []string
	for a := range r.Attrs {
		a = progname.ReplaceInLog(h.program)(nil, a)
		details = append(details, a.Key+": "+a.Value.Resolve().String())
	}
	if len(details) > 0 {
		text += " (" + strings.Join(details, ", ") + ")"
	}
	_, err := h.out.Write(noticeLine(text))
	return err
}

func (h warningHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	h.attrs = slices.Concat(h.attrs, attrs)
	return h
}

// WithGroup ignores the group, because a line names each attribute by its key alone.
func (h warningHandler) WithGroup(string) slog.Handler { return h }
