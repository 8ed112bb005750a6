// Package progname puts the name by which the program was invoked into the commands that errors and
// logs suggest.
package progname

import (
	"log/slog"
	"strings"
)

// Usual is the name of the binary in a source build and in the container image.
const Usual = "peer"

// Installed is the name of the binary in a release package. The source code uses it in the
// commands that error messages suggest, and Replace replaces it with the actual name.
const Installed = "hearsay"

// Replace replaces the program name in suggested commands, such as `hearsay keygen`, with the name by which the program was
// invoked. The libraries that write these messages do not know that name.
func Replace(message, name string) string {
	return strings.ReplaceAll(message, "`"+Installed+" ", "`"+name+" ")
}

// ReplaceInLog applies Replace to the message and the remedy of each log record. Other attributes may hold users' text, and stay as they are.
func ReplaceInLog(name string) func([]string, slog.Attr) slog.Attr {
	return func(groups []string, a slog.Attr) slog.Attr {
		if (a.Key == slog.MessageKey || a.Key == "remedy") && len(groups) == 0 {
			return slog.String(a.Key, Replace(a.Value.String(), name))
		}
		return a
	}
}
