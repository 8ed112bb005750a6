package consumer

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/bookmark"
)

const (
	// sinceSuffix makes the name of the file with the first run's cutoff from that of the resume file.
	sinceSuffix = ".since"
	// sinceHeading is that file's first line. The time follows.
	sinceHeading = "# peer listen reads messages since\n"
)

// SinceFile is FILE.since, which a consumer with --since keeps beside the resume file FILE.
var SinceFile = bookmark.Sidecar{Suffix: sinceSuffix, IsOurs: hasSinceHeading}

func hasSinceHeading(data []byte) bool { return bytes.HasPrefix(data, []byte(sinceHeading)) }

// openCutoff returns the time before which messages are skipped, or the zero time.
//
// A run that resumes has the cutoff of the first one. With its own it would lose what came while the reader was away. With
// none it would get old messages that the first run had not reached, since the log is not in the order of time.
func openCutoff(since time.Time, resume string, resumed bool) (cutoff time.Time, err error) {
	if !resumed {
		cutoff = since
	}
	if resume == "" {
		return cutoff, nil
	}
	path := resume + sinceSuffix
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return cutoff, &bookmark.PathError{Err: err}
	}
	switch {
	case !cutoff.IsZero():
		err = bookmark.WriteSynced(path, []byte(sinceHeading+cutoff.UTC().Format(time.RFC3339Nano)+"\n"), 0o644)
	case !hasSinceHeading(data):
		return cutoff, nil
	case !resumed:
		err = os.Remove(path) // it belongs to a position that is gone
	case !since.IsZero():
		cutoff, _ = time.Parse(time.RFC3339Nano, string(bytes.TrimSpace(data[len(sinceHeading):]))) // a damaged one skips nothing
	}
	if err != nil {
		return cutoff, bookmark.SaveError(err)
	}
	return cutoff, nil
}

// isBefore reports whether a message of the log is older than the cutoff. A current value has no age. The time of a late
// message is a guess, which must not make a waiting reader skip it; the peer leaves out those that were there when the read began.
func isBefore(m *api.Message, cutoff time.Time) bool {
	if cutoff.IsZero() || m.Current || m.Late {
		return false
	}
	published, err := time.Parse(time.RFC3339Nano, m.Time)
	return err == nil && published.Before(cutoff)
}
