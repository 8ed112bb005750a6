//go:build unix

package compat_test

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/log/position"
	"hearsay/internal/testkit"
	"hearsay/peer/node"
)

// clearlyOld is an age at which a new reader no longer begins a publisher with a mark.
const clearlyOld = 6 * time.Second

// floorsOpen has a reader begin while a machine is missing, so that its position has floors. After a
// change of release, the reader must get the next message, and not the one from before its start.
func floorsOpen(t *testing.T, from, to build) {
	office := newSaver(t, "office")
	office.start(t, from.peer)
	till := newSaver(t, "till")
	spare := newSaver(t, "spare")
	for _, m := range []*machine{till, spare} {
		m.join(office)
		m.start(t, from.peer)
	}
	office.awaitValueOnDisk(t, "$hearsay/member/spare")
	spare.kill(t)
	office.awaitMissing(t, "spare")
	till.post(t, node.Post{Topic: "sales", Text: []byte("before the reader"), Copies: 2})
	time.Sleep(clearlyOld)

	r := newReader(t, office, "sales")
	kill := r.start(t, from)
	var saved string
	testkit.Succeeds(t, patience, "the reader saves a position with floors", func() error {
		text, err := os.ReadFile(r.resume)
		if err != nil {
			return err
		}
		saved = strings.TrimSpace(string(text))
		if f, err := position.Parse(saved); err != nil || len(f.Floors) == 0 {
			return errors.Join(err, errors.New("it has no floor"))
		}
		return nil
	})
	kill()

	office.stop(t)
	till.post(t, node.Post{Topic: "sales", Text: []byte("during the change")})
	office.start(t, to.peer)
	office.awaitLink(t)
	if got := office.readJSON(t, to, saved, 1)[0]; got.Text != "during the change" || got.Missed > 0 {
		t.Errorf("the reader gets %+v", got)
	}
}
