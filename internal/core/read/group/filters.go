package group

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

// A progress record is valid only for its own filters. So a group has one position for each set of filters that its members
// have used. A member with fewer filters never advances a position past a message that it does not read.

// includes reports whether list contains every filter in other. Filters are compared as text. An empty list reads all
// messages, and counts as a distinct filter.
func includes(list, other []string) bool {
	if len(other) == 0 {
		return len(list) == 0
	}
	return !slices.ContainsFunc(other, func(filter string) bool { return !slices.Contains(list, filter) })
}

// known returns the subset of filters that appear in the start record or in any of the shard's progress records.
func (b board) known(start *record, shard int, filters []string) []string {
	return slices.DeleteFunc(slices.Clone(filters), func(filter string) bool {
		has := func(e *entry) bool { return e.Shard == shard && slices.Contains(e.Filters, filter) }
		return !slices.Contains(start.Filters, filter) && !slices.ContainsFunc(b, has)
	})
}

// checkFilters rejects a joining member whose filters are incompatible with the group. It reports false until this peer has
// received a record that lists the active members' filters.
func (g *group) checkFilters(m *Member) (decided bool, err error) {
	wanted := m.options.Topics
	if len(g.active) == 0 {
		// A member that shares no filter with the group probably has a typing error.
		before := g.board.newest().Filters
		if len(g.admitted) == 0 && !slices.Equal(before, wanted) && len(without(before, wanted)) == len(before) {
			return true, fmt.Errorf("%w: %q reads %s, and this member %s: keep one of the group's filters, choose another name, or remove the group and its backlog",
				ErrMismatch, g.name, inWords(before), inWords(wanted))
		}
		return true, nil
	}
	first := &g.active[0]
	if m.token.agrees(first) {
		return true, nil
	}
	i := slices.IndexFunc(g.board, func(e *entry) bool { return digest(e.Filters) == first.Filters })
	if i < 0 {
		return false, nil
	}
	if theirs := g.board[i].Filters; !includes(wanted, theirs) && !includes(theirs, wanted) {
		return true, mismatch(m, first)
	}
	return true, nil
}

// without returns the filters in list that are not in other.
func without(list, other []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(filter string) bool { return slices.Contains(other, filter) })
}

// saveAddedFilters makes a joining member's new filters begin at the group's current position. It writes one record for each
// shard, and reports true once all of them appear in g.board. These records are stored durably, because they define which
// messages the group must receive.
func (g *group) saveAddedFilters(now time.Time, m *Member) (saved bool, err error) {
	start, wanted := &g.starts.all[0].record, m.options.Topics
	saved = true
	for i := range m.token.Shards {
		unknown := without(wanted, g.board.known(start, i, wanted))
		if len(unknown) == 0 {
			continue
		}
		saved = false
		if m.savedShards&(1<<i) != 0 || g.rivals.pending {
			continue
		}
		read := g.board.reading(start, i, wanted, g.rivals.earlier)
		base, position := g.board.resume(start, i, read)
		read.added = read.added.with(unknown, stamp(g.peer.positionNow(now, true)))
		r := record{
			Group: g.name, Shards: start.Shards, Shard: i, Start: start.Start, Filters: wanted, Peer: g.peer.cfg.Name,
			Position: position.String(), Loss: base.Loss, Attempts: base.Attempts, Added: read.added,
		}
		addsAgain := g.mayHaveLostRecords(start.Temporary)
		r.Gap = r.Gap || addsAgain
		err := g.set(now, outbox.Post{Topic: g.recordTopic(start, i, read), Text: r.text(), Transient: start.Temporary})
		if errors.Is(err, outbox.ErrBusy) {
			return false, nil
		}
		if err != nil {
			return false, fmt.Errorf("%w: the position of its new filters cannot be saved: %w", ErrNotAdmitted, err)
		}
		m.savedShards |= 1 << i
		if addsAgain {
			m.noteLoss(readers.Losses{Gaps: 1}, journal.GapDamaged)
		}
	}
	return saved, nil
}

// recordTopic returns the topic of this peer's progress record for a shard. Records with different readings get different
// topics, so they never replace each other.
func (g *group) recordTopic(start *record, shard int, r reading) string {
	topic := progressTopic(g.key, shard, string(g.peer.cfg.Self.ID()))
	// A stored record of release 0.6.0 has no digest in its topic, even if it has other filters.
	taken := func(e *entry) bool { return e.value.Topic == topic && !slices.Equal(e.Filters, r.filters) }
	if slices.Equal(r.filters, start.Filters) && !slices.ContainsFunc(g.board, taken) {
		return topic
	}
	return topic + "/" + r.digest()
}

// reportDroppedFilters warns if a member that is about to become active lacks filters that the group used before.
func (m *Member) reportDroppedFilters() {
	g := m.group
	if len(g.active) > 0 || len(g.board) == 0 {
		return
	}
	if dropped := without(g.board.newest().Filters, m.options.Topics); len(dropped) > 0 {
		err := fmt.Errorf("it no longer reads %s; those messages wait if a member with that filter joins within the retention time", inWords(dropped))
		g.peer.cfg.Report(Report{Group: g.name, Err: err, Unread: true})
	}
}

// presentFilters returns the topic filters of the group's active members. A member announces only a digest of its filters,
// so they are looked up in the records. If none matches, presentFilters returns the filters of the newest record.
func (b board) presentFilters(members roster) []string {
	for _, t := range members.active() {
		if i := slices.IndexFunc(b, func(e *entry) bool { return digest(e.Filters) == t.Filters }); i >= 0 {
			return b[i].Filters
		}
	}
	return b.newest().Filters
}

// unread returns, sorted, the topic filters for which the group has saved progress, but that are not in present.
func (b board) unread(start *record, present []string) (filters []string) {
	for _, e := range b {
		if e.Shard != startShard && e.follows(start.Start) {
			filters = append(filters, without(e.Filters, present)...)
		}
	}
	slices.Sort(filters)
	return slices.Compact(filters)
}

// partial is the progress of an earlier member that read only some of the current member's topic filters. The messages that
// it handled are skipped.
type partial struct {
	filters  []wire.Filter
	position *journal.Position
}

// partials maps the digest of a set of filters to the progress made with that set.
type partials map[string]*partial

// add notes the progress of record e, for some or all of its filters.
func (p partials) add(e *entry, filters []string) {
	key := digest(filters)
	if known := p[key]; known != nil {
		known.position.Join(e.position())
		return
	}
	added := &partial{position: e.position()}
	for _, text := range filters {
		if filter, err := wire.ParseFilter(text); err == nil {
			added.filters = append(added.filters, filter)
		}
	}
	p[key] = added
}

// covers reports whether a member with other filters has already handled m.
func (p partials) covers(log *journal.Log, m *journal.Message) bool {
	for _, other := range p {
		if log.HasRead(other.position, m) && slices.ContainsFunc(other.filters, func(f wire.Filter) bool { return f.Match(m.Topic) }) {
			return true
		}
	}
	return false
}

// replaces reports whether the shard's own progress record makes record e obsolete. If e has a filter that the current
// member lacks, e is kept for the retention time, in case a member with that filter returns. If e has fewer filters, or reads
// one from a later addition, e is kept until the current member has caught up.
func (s *shard) replaces(now time.Time, e *entry) bool {
	own := s.holder.options.Topics
	switch {
	case slices.Equal(e.Filters, own) && slices.Equal(s.reading.shares(e), own) || e.Shards != s.holder.token.Shards:
		return true
	case includes(own, e.Filters):
		return s.atEnd && s.cursor.Settle()
	}
	return age(&e.value, now) > s.group.peer.cfg.Retain
}

// NoTopic is a placeholder filter in every bridge's consumer group. A joining member must share at least one filter with its
// group, so the placeholder lets all real filters change. It also gives a receive-only bridge a group, which elects the peer
// that dials.
const NoTopic = "$hearsay/none"

// UserFilters returns the filters that a user has chosen, which are all but NoTopic.
func UserFilters(filters []string) []string { return without(filters, []string{NoTopic}) }

func inWords(filters []string) string {
	if len(filters) == 0 {
		return "all messages"
	}
	return fmt.Sprintf("%.80q", UserFilters(filters))
}
