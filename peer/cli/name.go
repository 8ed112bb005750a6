package cli

import (
	"log/slog"
	"path/filepath"
	"strings"
)

// usualName is the name of the binary in a source build and in the container image. Older releases
// use it in the commands that their error messages suggest.
const usualName = "peer"

// installedName is the name of the binary in a release package. The source code uses it in the
// commands that error messages suggest, and withName replaces it with the actual name.
const installedName = "hearsay"

// CalledAs returns the name by which a program was invoked, given os.Args[0]. If arg0 has no file name, it returns usual.
func CalledAs(arg0, usual string) string {
	name := filepath.Base(arg0)
	if ext := filepath.Ext(name); strings.EqualFold(ext, ".exe") {
		name = strings.TrimSuffix(name, ext)
	}
	if name == "" || name == "." || name == string(filepath.Separator) {
		return usual
	}
	return name
}

// withName replaces the program name in suggested commands, such as `hearsay keygen`, with the name by which the program was
// invoked. The libraries that write these messages do not know that name. Older peers send `peer keygen`.
func withName(message, name string) string {
	command := "`" + name + " "
	return strings.NewReplacer("`"+installedName+" ", command, "`"+usualName+" ", command).Replace(message)
}

// logWithName applies withName to the message and the remedy of each log record. Other attributes may hold users' text, and stay as they are.
func logWithName(name string) func([]string, slog.Attr) slog.Attr {
	return func(groups []string, a slog.Attr) slog.Attr {
		if (a.Key == slog.MessageKey || a.Key == "remedy") && len(groups) == 0 {
			return slog.String(a.Key, withName(a.Value.String(), name))
		}
		return a
	}
}
