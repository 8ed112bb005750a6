package node

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/read/group"
	"hearsay/internal/core/read/lag"
	"hearsay/peer/node/internal/shell"
)

// Reader is a named reader, a persistent MQTT session or a consumer group, anywhere in the mesh.
type Reader struct {
	Name      string   `json:"name"` // the reader's name, or the client ID of an MQTT session
	MQTT      bool     `json:"mqtt,omitempty"`
	Filters   []string `json:"filters,omitempty"`
	Peer      string   `json:"peer"` // the peer at which the reader last read
	Connected bool     `json:"connected"`
	// OutOfReach is true if the reader's peer is unreachable, so that it is unknown whether the reader still runs.
	OutOfReach bool `json:"out_of_reach,omitempty"`
	// SharesName is true if another connected reader has the same name. Each of these readers is listed.
	SharesName bool `json:"shares_name,omitempty"`

	// IdleMS is how long ago a reader that is not connected last stored its progress, which it does when it stops.
	IdleMS int64 `json:"idle_ms,omitempty"`

	// Waiting is the number of messages in the reader's backlog. If More is true, counting stopped early and the backlog may
	// be larger.
	Waiting uint64 `json:"waiting"`
	More    bool   `json:"more,omitempty"`
	// LagMS is the age of the oldest message in the backlog.
	// AtRisk is true if that message will soon be dropped from the log: it has used three quarters of its time there.
	LagMS  int64 `json:"lag_ms"`
	AtRisk bool  `json:"at_risk,omitempty"`
	// Missed is the number of messages, on any topic, that were dropped from the log before a stopped reader could read
	// them.
	Missed uint64 `json:"missed,omitempty"`

	// LastError is the last text passed to [Subscription.NoteError], and LastErrorMS is its age. Failing is true if the
	// reader has handled no message since that error.
	LastError   string `json:"last_error,omitempty"`
	LastErrorMS int64  `json:"last_error_ms,omitempty"`
	Failing     bool   `json:"failing,omitempty"`
	// GaveUp is true if the reader discarded the message that caused LastError and continued, as `listen --max-attempts`
	// does.
	GaveUp bool `json:"gave_up,omitempty"`

	// Group is true for a consumer group, and Bridge is true if the group's members are MQTT bridges.
	// For a group, Connected means that it has a member, and the counts cover the whole group. LastError comes from [Worker.NoteError].
	// The next acknowledgement clears that error, unless it is about a discarded message.
	Group  bool `json:"group,omitempty"`
	Bridge bool `json:"bridge,omitempty"`
	// Shards is the number of partitions into which a group divides its messages. It is 1 unless GroupOptions.Share is set.
	Shards  int           `json:"shards,omitempty"`
	Members []GroupMember `json:"members,omitempty"`
	// UnreadFilters are topic filters that the group used within the retention time, but that no current member has.
	// UnreadWaiting is the number of messages that wait for a member with those filters. They are not included in Waiting and LagMS.
	// If More is true, this count may be too low as well.
	UnreadFilters []string `json:"unread_filters,omitempty"`
	UnreadWaiting uint64   `json:"unread_waiting,omitempty"`
}

// GroupMember is a reachable member of a consumer group.
type GroupMember struct {
	Peer  string `json:"peer"`
	Label string `json:"label,omitempty"` // GroupOptions.Label
	// Shards lists the shards that the member holds, numbered from 0. It is empty for a standby.
	Shards []int `json:"shards,omitempty"`
	// Job is the ID of the member's oldest unacknowledged message, once the member has worked on that message for a second.
	Job string `json:"job,omitempty"`
	// WaitsFor is set if the member stands by because the group's oldest jobs have left the log of its peer. It is the name of
	// another member's peer that still has them.
	WaitsFor string `json:"waits_for,omitempty"`
	// LastError is set only for a standby member. It is the error after which a member at the same peer gave up its work.
	// LastErrorMS is the age of that error.
	LastError   string `json:"last_error,omitempty"`
	LastErrorMS int64  `json:"last_error_ms,omitempty"`
}

// Kind returns "reader", "mqtt", "group" or "bridge".
func (r *Reader) Kind() string {
	switch {
	case r.MQTT:
		return "mqtt"
	case r.Bridge:
		return "bridge"
	case r.Group:
		return "group"
	}
	return "reader"
}

// State returns "connected", "failing", "out of reach" or "stopped".
func (r *Reader) State() string {
	switch {
	case r.Connected && r.Failing:
		return "failing"
	case r.Connected:
		return "connected"
	case r.OutOfReach:
		return "out of reach"
	}
	return "stopped"
}

// RemoveReader returns these errors.
var (
	ErrNoReader        = errors.New("there is no such named reader")
	ErrReaderConnected = errors.New("that reader is connected: stop it first")
)

const (
	// gaugeFor limits how long one call of measure counts the backlogs of the readers. The next call continues where this one stopped.
	gaugeFor = 3 * time.Second
	// gaugeTurn is how long the counting may occupy one turn of the event loop, and thus delay a delivery.
	gaugeTurn = 2 * time.Millisecond
	// gaugePause is the pause between two such turns. It leaves time for deliveries, and to read the next page from disk.
	gaugePause = time.Millisecond
)

// lags is the part of a node that measures how far the mesh's named readers are behind. The loop owns its state.
type lags struct {
	shell      *shell.Shell
	reading    *reading  // supplies the readers' records, which are kept values
	services   *services // supplies the presence tokens of connected readers
	shortLived bool      // Config.ShortLived

	meter      lag.Meter    // does the counting; concurrent measurements share it
	unfinished int          // the gauges for which the last measurement had too little time
	gauges     []*lag.Gauge // the backlog counters, one for each reader or shard, as of the last measurement
	dueAt      time.Time    // the earliest time of the next measurement for the status
	running    bool         // a measurement for the status is in progress
}

// Readers lists the mesh's named readers, persistent MQTT sessions and consumer groups, with the lag of each in this node's
// log. A reader's reported progress can be a few seconds old. If a reader has disappeared, Readers first searches for its
// peer for up to DefaultMembersFor.
func (n *Node) Readers(ctx context.Context) ([]Reader, error) {
	records, err := n.lags.records(ctx)
	if err != nil {
		return nil, err
	}
	var list []Reader
	err = n.lags.measure(ctx, records, func(now time.Time) { list = n.lags.list(now, n.lags.gauges) })
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(list, func(a, b Reader) int { return strings.Compare(a.Name, b.Name) })
	return list, n.checkReach(ctx, list)
}

// checkReach clears OutOfReach for the readers whose peers answer a Members request.
// Such a peer is reachable, so the reader has certainly stopped: the peer restarted without it.
func (n *Node) checkReach(ctx context.Context, list []Reader) error {
	if !slices.ContainsFunc(list, func(r Reader) bool { return r.OutOfReach }) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, DefaultMembersFor)
	defer cancel()
	inReach, err := n.Members(ctx)
	for i := range list {
		if slices.ContainsFunc(inReach.Members, func(m Member) bool { return m.Name == list[i].Peer }) {
			list[i].OutOfReach = false
		}
	}
	return err
}

// RemoveReader removes a named reader that is not connected from the list of readers. If no reader has that name, it removes
// the persistent MQTT session with that client ID, or else the consumer group with that name. The session's or group's
// position is deleted, so it no longer has a backlog.
func (n *Node) RemoveReader(ctx context.Context, name string) error {
	records, err := n.lags.records(ctx)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(records, func(r lag.Record) bool { return r.Name == name })
	if i < 0 {
		return cmp.Or(lag.CheckName(name), ErrNoReader)
	}
	if records[i].Connected {
		return ErrReaderConnected
	}
	for _, topic := range records[i].Topics {
		if _, err := n.Send(ctx, Post{Topic: topic, Keep: true, Hidden: true}); err != nil {
			return err
		}
	}
	return nil
}

// records returns the stored progress of all readers in the mesh, and marks the ones that are connected.
// If there are no readers, it skips the presence query, which would cause network traffic.
func (l *lags) records(ctx context.Context) ([]lag.Record, error) {
	snapshot, err := l.reading.snapshot(ctx, lag.Filters())
	if err != nil {
		return nil, err
	}
	return l.recordsIn(ctx, snapshot.Values)
}

// recordsIn is like records, for the kept values that match lag.Filters.
func (l *lags) recordsIn(ctx context.Context, values []Message) ([]lag.Record, error) {
	if len(values) == 0 {
		return nil, nil
	}
	tokens, err := l.services.tokens(ctx, "")
	return append(lag.Connect(lag.Records(values), tokens), lag.Groups(values, tokens)...), err
}

// measure counts the backlog of each reader in records, and stores the results in l.gauges.
// It then calls finish in the same turn of the event loop, before another measurement can change them.
func (l *lags) measure(ctx context.Context, records []lag.Record, finish func(now time.Time)) error {
	end := time.Now().Add(gaugeFor)
	err := l.shell.Call(ctx, func(now time.Time) {
		l.meter.Begin(records, now.Add(-l.shell.Mesh.Log().Reach(now).Oldest), now)
	})
	for err == nil {
		var over bool
		err = l.shell.Call(ctx, func(now time.Time) {
			l.countForATurn()
			over = l.meter.Done() || !time.Now().Before(end)
			if over {
				l.gauges = l.meter.Gauges()
				l.unfinished = l.meter.Unfinished()
				finish(now)
			}
		})
		if over {
			break
		}
		time.Sleep(gaugePause)
	}
	return err
}

// countForATurn counts until gaugeTurn has passed, or the meter has nothing to do. It runs on the event loop.
func (l *lags) countForATurn() {
	began := time.Now()
	for l.meter.Step(l.shell.Mesh.Log()) {
		if time.Since(began) >= gaugeTurn {
			return
		}
	}
}

// list returns the readers of some gauges of the last measurement. It runs on the event loop.
func (l *lags) list(now time.Time, gauges []*lag.Gauge) []Reader {
	reach := l.shell.Mesh.Log().Reach(now).Expected
	list := make([]Reader, 0, len(gauges))
	for _, g := range gauges {
		if g.Unread {
			list[len(list)-1].addUnread(g)
			continue
		}
		if g.Shard == 0 {
			list = append(list, readerOf(&g.Record))
		}
		list[len(list)-1].add(g, reach)
	}
	return list
}

// readerOf converts a stored progress record to a Reader. The add method fills in the backlog and the errors afterwards.
func readerOf(record *lag.Record) Reader {
	r := Reader{Name: record.Name, MQTT: record.MQTT, Filters: record.Filters, Peer: record.Peer, Connected: record.Connected, SharesName: record.Shared}
	if !record.Connected {
		r.IdleMS = max(time.Since(record.Saved).Milliseconds(), 0)
	}
	if record.Group == nil {
		return r
	}
	r.Group = true
	r.Bridge = strings.HasPrefix(r.Name, lag.BridgePrefix)
	r.Filters = group.UserFilters(r.Filters)
	r.Shards = len(record.Group.Shards)
	for _, m := range record.Group.Members {
		member := GroupMember{Peer: m.Peer, Label: m.Label, Shards: m.Shards, Job: m.Job, WaitsFor: m.Awaits, LastError: m.Error}
		if m.Error != "" {
			member.LastErrorMS = max(time.Since(m.FailedAt).Milliseconds(), 0)
		}
		r.Members = append(r.Members, member)
	}
	slices.SortStableFunc(r.Members, func(a, b GroupMember) int { return strings.Compare(a.Peer, b.Peer) })
	if i := slices.IndexFunc(r.Members, func(m GroupMember) bool { return slices.Contains(m.Shards, 0) }); i >= 0 {
		r.Peer = r.Members[i].Peer
	}
	return r
}

// add adds the measured backlog g to r. A consumer group has one such measurement for each shard.
// reach is how long the log holds a message.
func (r *Reader) add(g *lag.Gauge, reach time.Duration) {
	r.Waiting += g.Count
	r.More = r.More || !g.Exact
	if !g.Connected {
		r.OutOfReach = r.OutOfReach || g.Open
		r.Missed = max(r.Missed, g.Missed) // Take the maximum and not the sum, because each shard's count covers the whole group.
	}
	if g.Count > 0 {
		r.LagMS = max(r.LagMS, g.Lag.Milliseconds())
		r.AtRisk = r.AtRisk || lag.AtRisk(g.Lag, reach)
	}
	age := max(time.Now().UnixMilli()-g.Failure.At, 0)
	shown := age < r.LastErrorMS
	if g.Failure.Lasts != r.Failing { // Prefer a current error over one that has been cleared, even if the cleared one is newer.
		shown = g.Failure.Lasts
	}
	if g.Failure.Text != "" && (r.LastError == "" || shown) {
		r.LastError = g.Failure.Text
		r.LastErrorMS = age
		r.Failing = g.Failure.Lasts
		r.GaveUp = strings.HasPrefix(g.Failure.Text, lag.GivenUp)
	}
}

// addUnread adds g to r.UnreadWaiting. g counts one shard's messages for topic filters that no current member of the group has.
func (r *Reader) addUnread(g *lag.Gauge) {
	r.UnreadFilters = g.Filters
	r.UnreadWaiting += g.Count
	r.More = r.More || !g.Exact
}
