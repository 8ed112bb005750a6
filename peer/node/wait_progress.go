package node

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/lack"
	"hearsay/peer/internal/shell/disk"
	"hearsay/peer/node/internal/shell"
)

const (
	// causeCopying is the WaitProgress.Cause when nothing is wrong, and the wait only needs more time.
	causeCopying = "copying"
	allowTime    = "allow more time; if there is no progress, check the links (`hearsay status`)"
)

// catchUpProgress returns the current progress of a WaitCaughtUp call that began at since.
func (w *waits) catchUpProgress(now, since time.Time, allowAlone bool) WaitProgress {
	overflowed := w.shell.Mesh.ValueState() == journal.ValuesOverflowed
	done := w.shell.Mesh.CaughtUp(now, since) && !overflowed
	log := w.shell.Mesh.Log()
	audit := &log.Saving().Audit
	done = done && (w.folder == nil || audit.Intact(log.Instant(since)))
	account := w.shell.Mesh.Account()
	if done {
		text := "caught up with " + w.neighborNames(now)
		if account.Unoffered > 0 {
			text += fmt.Sprintf("; %d older messages are at no neighbor: they have expired there, or are on a peer that is off", account.Unoffered)
		}
		if shortfall := w.shell.Mesh.Shortfall(); shortfall.Any() {
			text += "; " + explainShortfall(&shortfall)
		}
		return WaitProgress{Done: true, Text: text}
	}
	p := WaitProgress{Left: account.Missing + account.Awaited, Cause: causeCopying, Remedy: allowTime}
	alone := account.State == lack.Alone
	knowsOfMore := p.Left > 0 || w.roster.MissesRecently(now)
	switch diskErr := w.folder.Failure(); {
	case alone && allowAlone && !knowsOfMore:
		return WaitProgress{Done: true, Text: "the peer has no neighbor to catch up with"}
	case alone && allowAlone:
		p.Cause = string(LogAlone)
		p.Text = "the peer has no neighbor, but knows of a peer or of messages that it cannot reach"
		p.Remedy = cmp.Or(w.monitor.Obstacle(), "start that peer; if it is permanently gone, allow ten minutes")
	case alone:
		p.Cause = string(LogAlone)
		p.Text = "the peer has no neighbor, so it cannot know what it lacks"
		p.Remedy = cmp.Or(w.monitor.Obstacle(), findNeighbor)
	case w.monitor.Alone():
		p.Text = "the peer is looking for neighbors"
	case audit.Err != nil:
		p.Cause = string(lack.FilesLost)
		p.Text = "the data folder has lost files: " + audit.Err.Error()
		p.Remedy = disk.AuditRemedy
	case diskErr != nil:
		p.Cause = "disk-failing"
		p.Text = "messages cannot be saved: " + diskErr.Error()
		p.Remedy = disk.Remedy(diskErr)
	case overflowed:
		p.Cause = "values-overflowed"
		p.Text = "the peer has no room for all kept values"
		p.Remedy = "give all peers the same --value-bytes"
	case account.Unoffered >= p.Left && p.Left > 0:
		p.Text = fmt.Sprintf("no neighbor has %d older messages, and the peer waits for another that may", account.Unoffered)
		p.Remedy = "start the peer that has them; if they have expired, allow 30 seconds, or without --data up to ten minutes"
	case p.Left > 1: // Left is also 1 while the real number is unknown, so do not print that.
		p.Text = fmt.Sprintf("the peer lacks %d messages", p.Left)
	case w.shell.Mesh.ValueState() == journal.ValuesLoading:
		p.Text = "the peer is loading the kept values"
	case w.folder != nil:
		p.Text = "the peer waits for a neighbor's answer, or for its own disk"
	default:
		p.Text = "the peer waits for a neighbor's answer"
	}
	return p
}

// explainShortfall says how much of a neighbor's log the peer does not keep, and which flags to raise.
func explainShortfall(s *lack.Shortfall) string {
	text := fmt.Sprintf("this peer does not keep %d of the %d messages that %s holds", s.Messages, s.Held, s.Neighbor)
	if s.Held == 0 {
		text = fmt.Sprintf("this peer may not keep all that %s holds, whose release does not report how much that is", s.Neighbor)
	}
	var flags []string
	if s.ByAge {
		flags = append(flags, fmt.Sprintf("--retain from %s to %s", shell.Days(s.Own.Retain), shell.Days(s.Theirs.Retain)))
	}
	if s.BySize {
		const mib = 1 << 20
		flags = append(flags, fmt.Sprintf("--retain-bytes from %dMiB to %dMiB", s.Own.Bytes/mib, (s.Theirs.Bytes+mib-1)/mib))
	}
	return text + ": to keep them, raise " + strings.Join(flags, " and ")
}

// handoverProgress returns the current progress of a WaitHandedOver call that began at since.
func (w *waits) handoverProgress(now, since time.Time) WaitProgress {
	handover := w.shell.Mesh.HandOver(now, since)
	p := WaitProgress{Done: handover.Done, Left: handover.Lacks}
	p.Holder, _ = w.links.Name(handover.Holder)
	holder := cmp.Or(p.Holder, "a neighbor")
	if p.Done {
		p.Text = "handed over to " + holder
		return p
	}
	switch handover.Obstacle {
	case lack.NobodyThere:
		p.Cause = string(LogAlone)
		p.Text = "the peer has no neighbor that could take over"
		p.Remedy = cmp.Or(w.monitor.Obstacle(), "start the peer that replaces it; if that runs, run `hearsay doctor`")
	case lack.NoDisk:
		p.Cause = "no-disk"
		p.Text = "no neighbor has a data folder"
		p.Remedy = "start one of them with --data"
	case lack.KeepsLess:
		p.Cause = "keeps-less"
		p.Text = "the neighbors' limits are too small for this peer's log"
		p.Remedy = "give one of them this peer's --retain, --retain-bytes and --value-bytes"
	case lack.DiskBehind:
		p.Cause = "disk-behind"
		p.Text = holder + " has not saved everything yet"
		p.Remedy = "allow more time: a peer saves once in each --sync-every, by default a second; if this lasts longer, run `hearsay health` on its machine"
	case lack.FilesLost:
		p.Cause = string(lack.FilesLost)
		p.Text = "files of the data folder of " + holder + " were deleted while it was running"
		p.Remedy = "restart " + holder + ", so that it fetches the lost data again"
	default:
		p.Cause = causeCopying
		p.Text = holder + " has yet to confirm what it holds"
		p.Remedy = allowTime
		if p.Left > 0 {
			p.Text = fmt.Sprintf("%s lacks %d of this peer's messages", holder, p.Left)
		}
	}
	return p
}

// neighborNames returns the neighbors' names, sorted and separated by commas.
func (w *waits) neighborNames(now time.Time) string {
	var names []string
	for _, link := range w.shell.Mesh.Status(now).Links {
		names = append(names, link.Name)
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}
