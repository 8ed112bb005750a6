package cli

import (
	"cmp"
	"fmt"
	"runtime/debug"

	"hearsay/internal/core/wire"
	"hearsay/peer/internal/release"
)

// commit is the Git commit of this build. The Makefile and the Dockerfiles set it with a linker
// flag. If it is empty, builtFrom uses the VCS information that Go embeds.
var commit string

// commitDigits is how much of a commit's hash is shown: as much as in Go's pseudo-versions.
const commitDigits = 12

// Version identifies this build without spaces: the release and, if it is known, the commit, as in
// v0.11.0+0123456789ab. It is recorded in telemetry and in the results of lab runs.
func Version() string {
	if c := builtFrom(); c != "" {
		return "v" + release.Number + "+" + c
	}
	return "v" + release.Number
}

// VersionLine is what --version prints: the release, the commit and the version of the wire protocol.
func VersionLine() string {
	return fmt.Sprintf("hearsay v%s (commit %s, protocol %d)", release.Number, cmp.Or(builtFrom(), "unknown"), wire.Version)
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
		return "" // hearsay is a dependency, so the VCS information is about the importing program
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
