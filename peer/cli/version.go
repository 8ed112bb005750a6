package cli

import (
	"cmp"
	"fmt"
	"runtime/debug"

	"hearsay/internal/core/wire"
)

// release is the number of the release that this source is, or will be. The Makefile reads it from this line.
var release = "0.7.0"

// commit is set by the linker, in the Makefile and the Dockerfiles. Other builds take it from Go's own stamp.
var commit string

// commitDigits is how much of a commit's hash is shown: as much as in Go's pseudo-versions.
const commitDigits = 12

// Version names this build in one word: the release and, if it is known, the commit. Telemetry and run folders carry it.
func Version() string {
	if c := builtFrom(); c != "" {
		return "v" + release + "+" + c
	}
	return "v" + release
}

// VersionLine is what --version prints: the release, the commit and the version of the wire protocol.
func VersionLine() string {
	return fmt.Sprintf("hearsay v%s (commit %s, protocol %d)", release, cmp.Or(builtFrom(), "unknown"), wire.Version)
}

// builtFrom returns the commit, or "" if the build recorded none, as with `go run`.
func builtFrom() string {
	info, ok := debug.ReadBuildInfo()
	if commit != "" || !ok {
		return commit
	}
	return stampedCommit(info)
}

func stampedCommit(info *debug.BuildInfo) string {
	if info.Main.Path != "hearsay" {
		return "" // the stamp describes the repository of a program that imports hearsay
	}
	var revision, suffix string
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			revision = s.Value[:min(len(s.Value), commitDigits)]
		case s.Key == "vcs.modified" && s.Value == "true":
			suffix = "-dirty"
		}
	}
	if revision == "" {
		return ""
	}
	return revision + suffix
}
