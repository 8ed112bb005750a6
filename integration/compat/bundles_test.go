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

// aRewrittenFoldedPositionOpens has release 0.11.0 write a position that cites bundles, and release 0.7.0, which knows none, continue
// from it. With that folder, today's peer must give a reader each message once, from either position.
func aRewrittenFoldedPositionOpens(t *testing.T, b builds) {
	m := newSaver(t, "office")
	m.start(t, b.stone.peer)
	justFolded := m.readCronJob(t, b.stone)
	time.Sleep(doubtedFor)
	text := m.wantNextOnly(t, b.stone, justFolded, "after the folding")
	m.restartAs(t, b.old)
	text = m.wantNextOnly(t, b.old, text, "without bundles")

	m.restartAs(t, b.current)
	m.wantNextOnly(t, b.current, text, "today")
	if got := m.readJSON(t, b.current, justFolded, 1)[0]; got.Text != "after the folding" || got.Missed > 0 || got.Gap {
		t.Errorf("the position that had just folded gives %q with gap %t and %d missed", got.Text, got.Gap, got.Missed)
	}
}

// bundlesOpen has one release write bundles, and a position that cites them. Today's peer must
// resolve that position with the bundles in the writer's folder, and so must its new neighbor.
// A peer that lacked a bundle would repeat the messages of the cron job.
func bundlesOpen(t *testing.T, writer, reader build) {
	office := newSaver(t, "office")
	office.start(t, writer.peer)
	written := office.readCronJob(t, writer)

	office.restartAs(t, reader)
	text := office.wantNextOnly(t, reader, written, "with the writer's folder")
	if f, err := position.Parse(text); err != nil || !f.NeedsBundles() {
		t.Errorf("the position no longer cites a bundle, and has %d marks (%v)", len(f.Marks), err)
	}
	if got := office.newNeighbor(t, reader).readJSON(t, reader, written, 1)[0]; got.Text != "with the writer's folder" || got.Gap || got.Missed > 0 {
		t.Errorf("at a neighbor, the reader gets %q with gap %t and %d missed", got.Text, got.Gap, got.Missed)
	}
}

// bundlesCross has a reader whose position cites bundles move to a neighbor of the other release, and back.
func bundlesCross(t *testing.T, writer, reader build) {
	office := newSaver(t, "office")
	office.start(t, writer.peer)
	text := office.readCronJob(t, writer)
	text = office.newNeighbor(t, reader).wantNextOnly(t, reader, text, "at a neighbor")
	office.wantNextOnly(t, writer, text, "back at the writer")
}

// newNeighbor starts a peer that joins this one, and waits until it has the messages of the cron job.
func (m *machine) newNeighbor(t *testing.T, b build) *machine {
	till := newSaver(t, "till")
	till.join(m)
	till.start(t, b.peer)
	till.awaitLink(t)
	till.history(t, cronRuns)
	return till
}

// readCronJob runs `send --once` again and again, and reads its messages. It reads on until the position cites a bundle, and returns
// that position.
func (m *machine) readCronJob(t *testing.T, b build) (text string) {
	m.post(t, node.Post{Topic: "sales", Text: []byte("first")})
	text = m.readJSON(t, b, "", 1)[0].Position
	listens := m.flags[slices.Index(m.flags, "--listen")+1]
	for i := range cronRuns {
		output(t, b.peer, "send", "--once", "--interface", m.flags[slices.Index(m.flags, "--interface")+1], "--group", "none",
			"--join", listens, "--within", patience.String(), "--topic", "sales", fmt.Sprint(i))
	}
	text = m.readJSON(t, b, text, cronRuns)[cronRuns-1].Position
	m.awaitValueOnDisk(t, "$hearsay/marks/")
	testkit.Succeeds(t, patience, "the position cites a bundle", func() error {
		text = m.wantNextOnly(t, b, text, "more")
		if f, err := position.Parse(text); err != nil || !f.NeedsBundles() {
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
