package node

import (
	"cmp"
	"context"
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// brakeShare of what memory may hold is how far the disk may be behind before links wait for it.
const brakeShare = 16

// fetch ends a turn: it has the pages read that cursors have asked for.
func (n *Node) fetch() {
	for _, f := range n.shell.Mesh.Log().Fetches() {
		n.store.fetcher.Add(f)
	}
}

// onFetched runs on a goroutine of the fetcher.
func (n *Node) onFetched(f *journal.Fetch) {
	n.store.mu.Lock()
	n.store.fetched = append(n.store.fetched, f)
	n.store.mu.Unlock()
	n.shell.Wake()
}

// takeStored begins a turn: it gives the core what has come from the files.
func (n *Node) takeStored(now time.Time) {
	s := n.store
	if s == nil {
		return
	}
	n.takeFetched()
	c := s.writer.Catalog()
	if c == s.catalog {
		return
	}
	s.catalog = c
	n.shell.Mesh.Stored(now, c)
	n.evidence.retention.nextLook = 0
	if w := s.writer.Status(); w.DamagedBytes+int64(w.MissingSegments) > s.damaged {
		s.damaged = w.DamagedBytes + int64(w.MissingSegments)
		n.shell.Warn("the data folder is damaged: the intact messages stay, and neighbors are asked for the rest. Readers wait for that, up to ten minutes if the neighbors are away; "+
			"check the disk (`peer data check` has details)", "folder", n.cfg.Data, "damaged_bytes", w.DamagedBytes, "missing_segments", w.MissingSegments)
	}
}

// takeFetched reports whether there were any pages.
func (n *Node) takeFetched() bool {
	s := n.store
	s.mu.Lock()
	fetched := s.fetched
	s.fetched = nil
	s.mu.Unlock()
	for _, f := range fetched {
		if !f.Idle() {
			s.pages++
		}
		if bad := n.shell.Mesh.Log().Fetched(f); bad != nil {
			s.writer.Recheck(bad)
		}
	}
	return len(fetched) > 0
}

// fetchAfterClose reads the pages that are due when there is no loop any more, and reports whether there were any.
func (n *Node) fetchAfterClose() bool {
	if n.store == nil {
		return false
	}
	n.store.fetcher.Close()
	for _, f := range n.shell.Mesh.Log().Fetches() {
		if !f.Idle() {
			n.store.fetcher.Run(f)
			n.onFetched(f)
		}
	}
	return n.takeFetched()
}

func (n *Node) setBrake() {
	if n.sender.Unsaved().Unsaved() <= n.cfg.RetainBytes/brakeShare {
		n.brake.Set(false, 0)
		return
	}
	status := n.store.writer.Status()
	n.brake.Set(status.Err == nil, status.Syncs)
}

// addEarlierStored completes what Earlier has found in memory.
func (n *Node) addEarlierStored(ctx context.Context, list []Message, m *Message, filter wire.Filter, most int) ([]Message, error) {
	var f *journal.Fetch
	for found := 0; found < most; n.store.fetcher.Run(f) {
		var more []Message
		step := func(time.Time) {
			if f != nil {
				n.onFetched(f) // so that damage is looked into
			}
			more, f = n.shell.Mesh.Log().EarlierStored(m, filter, f)
		}
		if err := n.shell.Call(ctx, step); err != nil {
			return nil, err
		}
		list = append(list, more...)
		found += len(more)
		if f == nil {
			break
		}
	}
	slices.SortFunc(list, func(a, b Message) int { return cmp.Compare(a.Seq, b.Seq) })
	list = slices.CompactFunc(list, func(a, b Message) bool { return a.Seq == b.Seq })
	return list[max(len(list)-most, 0):], nil
}
