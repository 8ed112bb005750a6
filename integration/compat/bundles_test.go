//go:build unix

package compat_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/log/bundle"
	"hearsay/internal/core/log/position"
	"hearsay/internal/core/log/timing"
	"hearsay/internal/testkit"
	"hearsay/peer/api"
	"hearsay/peer/node"
)

// cronRuns is enough publishers for a position to cite a bundle, and too few to fill the position of an earlier release.
const cronRuns = 70

// doubtedFor is how far a reader must have read beyond the folding of its position until release 0.7.0 trusts that position. That
// release warns of a gap for a publisher without a mark if the dates are too close to tell, and a restart can move those dates.
const doubtedFor = 2 * timing.Slack

// aFoldedPositionCrossesReleases has a reader's position cite bundles, and then rolls the machine back and forward again. The
// reader must get each message once.
func aFoldedPositionCrossesReleases(t *testing.T, old, current build) {
	m := newSaver(t, "office")
	m.start(t, current.peer)
	justFolded := m.readCronJob(t, current, func(f position.Fields) bool { return f.NeedsBundles() })
	time.Sleep(doubtedFor)
	text := m.wantNextOnly(t, current, justFolded, "after the folding")
	for i, b := range []build{old, current} {
		m.stop(t)
		m.start(t, b.peer)
		text = m.wantNextOnly(t, b, text, fmt.Sprint("after start ", i))
		if got := m.readJSON(t, b, justFolded, 1)[0]; got.Text != "after the folding" || got.Missed > 0 || got.Gap && b == current {
			t.Errorf("after start %d, the position that had just folded gives %q with gap %t and %d missed", i, got.Text, got.Gap, got.Missed)
		}
	}
}

// bundlesOpen has one release write bundles, and a position that cites them. The other release must
// resolve that position with bundles from a neighbor, and alone with those in the writer's folder.
// A peer that lacked a bundle would repeat the messages of the cron job.
func bundlesOpen(t *testing.T, writer, reader build) {
	office := newSaver(t, "office")
	office.start(t, writer.peer)
	text := office.readCronJob(t, writer, func(f position.Fields) bool { return f.NeedsBundles() })

	till := newSaver(t, "till")
	till.join(office)
	till.start(t, reader.peer)
	till.awaitLink(t)
	till.history(t, cronRuns)
	text = till.wantNextOnly(t, reader, text, "at a neighbor")
	text = office.wantNextOnly(t, writer, text, "back at the writer")
	till.stop(t)

	office.stop(t)
	office.start(t, reader.peer)
	text = office.wantNextOnly(t, reader, text, "with the writer's folder")
	if f, err := position.Parse(text); err != nil || !f.NeedsBundles() {
		t.Errorf("the position no longer cites a bundle, and has %d marks (%v)", len(f.Marks), err)
	}
}

// positionsStayPlainBesideAnOldPeer checks that the reader can move to the old peer with all its marks.
func positionsStayPlainBesideAnOldPeer(t *testing.T, old, current build) {
	till, office := newSaver(t, "till"), newSaver(t, "office")
	office.join(till)
	till.start(t, old.peer)
	office.start(t, current.peer)
	office.awaitLink(t)
	text := office.readCronJob(t, current, func(position.Fields) bool { return true })
	time.Sleep(bundle.RipeAfter) // A position that folds too early has done so by now.
	text = office.wantNextOnly(t, current, text, "beside the old peer")
	if f, err := position.Parse(text); err != nil || f.NeedsBundles() || len(f.Marks) < cronRuns {
		t.Errorf("the position has %d marks, and needs bundles: %t (%v)", len(f.Marks), f.NeedsBundles(), err)
	}
	till.wantNextOnly(t, old, text, "at the old peer")
}

// readCronJob runs `send --once` again and again, and reads its messages. It reads on until the position is as wanted, and returns
// that position.
func (m *machine) readCronJob(t *testing.T, b build, wanted func(position.Fields) bool) (text string) {
	m.post(t, node.Post{Topic: "sales", Text: []byte("first")})
	text = m.readJSON(t, b, "", 1)[0].Position
	listens := m.flags[slices.Index(m.flags, "--listen")+1]
	for i := range cronRuns {
		output(t, b.peer, "send", "--once", "--interface", m.flags[slices.Index(m.flags, "--interface")+1], "--group", "none",
			"--join", listens, "--within", patience.String(), "--topic", "sales", fmt.Sprint(i))
	}
	text = m.readJSON(t, b, text, cronRuns)[cronRuns-1].Position
	m.awaitValueOnDisk(t, "$hearsay/marks/")
	testkit.Succeeds(t, patience, "the position is as wanted", func() error {
		text = m.wantNextOnly(t, b, text, "more")
		if f, err := position.Parse(text); err != nil || !wanted(f) {
			return errors.Join(err, fmt.Errorf("it has %d marks", len(f.Marks)))
		}
		return nil
	})
	return text
}

// wantNextOnly publishes a message, which must be the first that a reader gets after the position. It returns the new position.
func (m *machine) wantNextOnly(t *testing.T, b build, after, text string) string {
	t.Helper()
	m.post(t, node.Post{Topic: "sales", Text: []byte(text)})
	got := m.readJSON(t, b, after, 1)[0]
	if got.Text != text || got.Gap || got.Missed > 0 {
		t.Fatalf("the reader gets %q with gap %t and %d missed, want %q", got.Text, got.Gap, got.Missed, text)
	}
	return got.Position
}

// readJSON reads count messages after a position, or the oldest ones if there is none.
func (m *machine) readJSON(t *testing.T, b build, after string, count int) (list []api.Message) {
	t.Helper()
	r := newReader(t, m, "sales", "--json", "--history", "--count", fmt.Sprint(count))
	if after != "" {
		must(t, os.WriteFile(r.resume, []byte(after+"\n"), 0o600))
	}
	for line := range strings.Lines(r.read(t, b)) {
		var message api.Message
		must(t, json.Unmarshal([]byte(line), &message))
		list = append(list, message)
	}
	if len(list) != count {
		t.Fatalf("the reader prints %d messages, want %d", len(list), count)
	}
	return list
}
