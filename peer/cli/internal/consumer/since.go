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
	// sinceSuffix is appended to the resume file's name to get the name of the file that stores the first run's cutoff.
	sinceSuffix = ".since"
	// sinceHeading is the first line of the cutoff file. The second line has the time.
	sinceHeading = "# peer listen reads messages since\n"
)

// SinceFile is FILE.since, which a consumer with --since keeps beside the resume file FILE.
var SinceFile = bookmark.Sidecar{Suffix: sinceSuffix, IsOurs: hasSinceHeading}

func hasSinceHeading(data []byte) bool { return bytes.HasPrefix(data, []byte(sinceHeading)) }

// openCutoff returns the time before which messages are skipped, or the zero time.
//
// A resumed run uses the first run's cutoff. A new cutoff would lose the messages published while the reader was down. No
// cutoff would deliver old messages that the first run had not reached, because the log is not sorted by time.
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

// isBefore reports whether a message is older than the cutoff. It reports false for a current value, which has no age. It
// also reports false for a late message, whose time is only an estimate and must not make a waiting reader skip it. The peer
// itself omits the old late messages that it had when the read began.
func isBefore(m *api.Message, cutoff time.Time) bool {
	if cutoff.IsZero() || m.Current || m.Late {
		return false
	}
	published, err := time.Parse(time.RFC3339Nano, m.Time)
	return err == nil && published.Before(cutoff)
}
