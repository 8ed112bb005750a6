package mqtt

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"hearsay/internal/core/mqtt/bridging"
	"hearsay/internal/core/mqtt/lineage"
)

// This file detects that a clone of a data folder has received events that were meant for the original site.
//
// A lineage lists the runs of one data folder. A bridge sends its lineage in CONNECT. The far end stores the lineage of the last
// bridge that has acknowledged an event, and returns it in CONNACK. The site then compares that lineage with the lineages of its own
// peers.

const (
	// lineageProperty is a user property. In CONNECT, it has the bridge's lineage. In CONNACK, it has the lineage of the last bridge
	// that acknowledged an event.
	lineageProperty = "hearsay-lineage"
	// lineageFile is the file in a data folder that stores the folder's lineage.
	lineageFile = "bridge-runs"
	// lineageTopics is the topic prefix of the hidden values that store the lineages of this site's peers. The names of the folder and
	// the run follow.
	lineageTopics = bridgeTopics + "lineage/"

	cloneRemedy = "rebuild what depends on those messages; a clone of this site's data folder has received them, or the folder is from a backup: " +
		"give each clone an empty folder, and its own --bridge-user or --bridge-id"
)

func lineageTopic(l lineage.Lineage) string { return lineageTopics + l.Folder + "/" + l.Last() }

// recordedLineages returns the lineages that the site's peers have recorded for a data folder.
func (s *gate) recordedLineages(ctx context.Context, folder string) (list []lineage.Lineage, err error) {
	records, err := s.node.Values(ctx, lineageTopics+folder+"/+")
	for _, m := range records {
		if l, ok := lineage.Parse(string(m.Text)); ok {
			list = append(list, l)
		}
	}
	return list, err
}

// recordRun adds this run to the data folder's lineage, and publishes the lineage to the site. A standby bridge does so too, so that
// the other peers can recognize clones of its folder.
func (b *Bridge) recordRun(ctx context.Context) error {
	s := b.gate
	if len(b.dialer.in) == 0 || s.core.Folder == "" {
		return nil
	}
	path := filepath.Join(s.core.Folder, lineageFile)
	text, err := readFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	runs, _ := lineage.Parse(strings.TrimSpace(text)) // A damaged file begins a new lineage.
	runs = runs.With(rand.Text()[:lineage.RunLen])
	// The file must be on the disk before a far end knows the run. Otherwise, after a power cut, the run would count as a clone's.
	if err := replaceFile(path, runs.String()); err != nil {
		return err
	}
	b.dialer.lineage = runs
	recorded, _ := s.recordedLineages(ctx, runs.Folder) // The next run deletes the records that this one does not find.
	if _, err := s.post(ctx, s.recordOf(lineageTopic(runs), []byte(runs.String()))); err != nil {
		return err
	}
	for _, earlier := range recorded {
		if runs.Includes(earlier) {
			_, _ = s.post(ctx, s.recordOf(lineageTopic(earlier), nil)) // After an error, the next run deletes it.
		}
	}
	return nil
}

// watchForClone reports a loss if a clone has received the last events of the bridge's session. If the lineage in CONNACK may belong
// to another peer of this site, the check repeats each tick. That peer may be switched off, or may have run the bridge on the other
// side of a partition.
func (c *bridgeConnection) watchForClone(wg *sync.WaitGroup) {
	reader, named := lineage.Parse(userText(c.line.connack.Properties, lineageProperty))
	if !named || c.judgeReader(reader) {
		return
	}
	wg.Go(func() {
		for sleep(c.ctx, tick) {
			if c.judgeReader(reader) {
				return
			}
		}
	})
}

// judgeReader checks whether a lineage belongs to a clone, and reports a loss if so. It returns false if it cannot decide yet.
func (c *bridgeConnection) judgeReader(reader lineage.Lineage) (decided bool) {
	b := c.bridge
	recorded, err := b.gate.recordedLineages(c.ctx, reader.Folder)
	if err != nil {
		return false // The node warns of an incomplete table.
	}
	verdict := lineage.Judge(reader, b.dialer.lineage, recorded)
	if verdict != lineage.Clone {
		return verdict == lineage.Own
	}
	// The far end keeps returning the clone's lineage until this site has acknowledged an event. So this flag is set again after a
	// reconnect or a restart.
	c.ingress.cloned.Store(true)
	if b.reportedClone != reader.String() {
		b.reportedClone = reader.String()
		b.report.miss("from", bridging.Loss{Gap: true}, cloneRemedy)
	}
	return true
}

// lastReader is the far end's record of which bridge has taken events from a session.
type lastReader struct {
	own   string      // The lineage of this connection's bridge. It is empty for release 0.6.0, and for a peer without a data folder.
	prior string      // The lineage that the session had when this connection began.
	took  atomic.Bool // This connection has acknowledged an event.
}

// lineage returns the lineage to store in the session record. f may be nil.
func (f *farEnd) lineage() string {
	switch {
	case f == nil:
		return ""
	case f.reader.took.Load():
		return f.reader.own
	}
	return f.reader.prior
}

// noteReader records that this connection's bridge has acknowledged an event. Call it for each PUBACK, while the message is still in
// flight. Retained messages do not count, because a comparison sends them again.
func (c *client) noteReader(id uint16) {
	o := &c.outbound
	if o.farEnd == nil || o.farEnd.reader.took.Load() {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	isEvent := func(f flight) bool { return f.id == id && f.message != nil && isLogged(f.message) && !f.message.Kept }
	if slices.ContainsFunc(o.flights, isEvent) {
		o.farEnd.reader.took.Store(true)
		c.session.unsaved.Store(true)
	}
}
