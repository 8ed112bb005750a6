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
	// sinceSuffix is appended to the resume file's name to get the name of the file that stores the
	// --since time of the first run.
	sinceSuffix = ".since"
	// sinceHeading is the first line of the cutoff file. The second line has the time.
	sinceHeading = "# peer listen reads messages since\n"
)

// SinceFile describes FILE.since, next to the resume file FILE. It stores the time that --since
// meant in the first run, so that later runs use the same time.
var SinceFile = bookmark.Sidecar{Suffix: sinceSuffix, IsOurs: hasSinceHeading}

func hasSinceHeading(data []byte) bool { return bytes.HasPrefix(data, []byte(sinceHeading)) }

// openCutoff returns the time before which messages are skipped because of --since, or the zero
// time.
//
// A run that resumes from a saved position uses the first run's time, which is stored in
// FILE.since. If it evaluated "--since 1h" again after two hours of downtime, it would lose an hour
// of messages. If it ignored --since, it would deliver old messages that the first run had not yet
// reached, because the log is not sorted by time.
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
		err = os.Remove(path) // the file belongs to an earlier position that no longer exists
	case !since.IsZero():
		// If the file is damaged, cutoff is zero and no message is skipped.
		cutoff, _ = time.Parse(time.RFC3339Nano, string(bytes.TrimSpace(data[len(sinceHeading):])))
	}
	if err != nil {
		return cutoff, bookmark.SaveError(err)
	}
	return cutoff, nil
}

// isBefore reports whether m must be skipped because it was published before cutoff, the time of
// --since.
//
// It returns false for a value from the initial snapshot (m.Current), which is wanted at any age.
// It also returns false if m.Late is set. The time of such a delayed message is only an estimate,
// which must not make a waiting consumer skip it. The peer itself leaves out the old delayed
// messages that it already had when the read began.
func isBefore(m *api.Message, cutoff time.Time) bool {
	if cutoff.IsZero() || m.Current || m.Late {
		return false
	}
	published, err := time.Parse(time.RFC3339Nano, m.Time)
	return err == nil && published.Before(cutoff)
}
