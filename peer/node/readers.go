package node

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/read/lag"
	"hearsay/peer/internal/shell/loop"
	"hearsay/peer/node/internal/shell"
)

// Reader is a named reader, a persistent MQTT session or a consumer group, anywhere in the mesh.
type Reader struct {
	Name      string   `json:"name"` // of a session, the client ID
	MQTT      bool     `json:"mqtt,omitempty"`
	Filters   []string `json:"filters,omitempty"`
	Peer      string   `json:"peer"` // at which it has last read
	Connected bool     `json:"connected"`
	// OutOfReach says that it has not stopped, as far as is known, and that its peer is not in the mesh.
	OutOfReach bool `json:"out_of_reach,omitempty"`
	// SharesName says that another connected reader has its name. Each of them is listed.
	SharesName bool `json:"shares_name,omitempty"`

	// Waiting is how many messages it has yet to handle. With More, counting has ended early, and there may be more.
	Waiting uint64 `json:"waiting"`
	More    bool   `json:"more,omitempty"`
	// LagMS is the age of the oldest of them. AtRisk says that this is over three quarters of the time for which the log holds one.
	LagMS  int64 `json:"lag_ms"`
	AtRisk bool  `json:"at_risk,omitempty"`
	// Missed is how many messages of any topic have left the log behind a reader that has stopped.
	Missed uint64 `json:"missed,omitempty"`

	// LastError is what it has last told [Subscription.NoteError], LastErrorMS ago. Failing says that it has handled no message since.
	LastError   string `json:"last_error,omitempty"`
	LastErrorMS int64  `json:"last_error_ms,omitempty"`
	Failing     bool   `json:"failing,omitempty"`
	// GaveUp says that it has gone on without the message of that error, as `listen --max-attempts` does.
	GaveUp bool `json:"gave_up,omitempty"`

	// Group says that it is a consumer group, and Bridge that its members are bridges. It is connected while it has a member, and the
	// other fields cover all its shards. Its LastError is that of [Worker.NoteError], and ends with the next confirmation,
	// unless it is about a message that was given up.
	Group  bool `json:"group,omitempty"`
	Bridge bool `json:"bridge,omitempty"`
	// Shards is into how many parts its work is divided: 1, or more with GroupOptions.Share.
	Shards  int           `json:"shards,omitempty"`
	Members []GroupMember `json:"members,omitempty"`
}

// GroupMember is a member of a consumer group that is in reach.
type GroupMember struct {
	Peer  string `json:"peer"`
	Label string `json:"label,omitempty"` // GroupOptions.Label
	// Shards are those in which it works, counted from 0. Without any it stands by.
	Shards []int `json:"shards,omitempty"`
	// Job is the ID of its oldest unacknowledged message, once it has worked on that for a second.
	Job string `json:"job,omitempty"`
}

// Kind is reader, mqtt, group or bridge.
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

// The errors of RemoveReader.
var (
	ErrNoReader        = errors.New("there is no such named reader")
	ErrReaderConnected = errors.New("that reader is connected: stop it first")
)

const (
	// gaugeFor bounds one measurement of all readers. The next goes on with what is left.
	gaugeFor = 3 * time.Second
	// gaugePause is how long a gauge waits for its page.
	gaugePause = time.Millisecond
)

// lags is the part of a node that measures how far the mesh's named readers are behind. The loop owns its state.
type lags struct {
	shell      *shell.Shell
	reading    *reading  // has the readers' records, which are kept values
	services   *services // knows who is connected
	shortLived bool      // Config.ShortLived

	gauges  []*lag.Gauge // one for each reader or shard, as of the last measurement
	dueAt   time.Time    // the earliest time of the next measurement for the status
	running bool         // such a measurement is running
}

// Readers lists the named readers, persistent MQTT sessions and consumer groups of the mesh, and how far each is behind in this
// node's log. A reader's progress is a few seconds old. If one has vanished, Readers first looks for its peer, for DefaultMembersFor.
func (n *Node) Readers(ctx context.Context) ([]Reader, error) {
	records, err := n.lags.records(ctx)
	if err != nil {
		return nil, err
	}
	if err := n.lags.measure(ctx, records); err != nil {
		return nil, err
	}
	list, err := loop.Ask(ctx, n.shell.Loop, n.lags.list)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(list, func(a, b Reader) int { return strings.Compare(a.Name, b.Name) })
	return list, n.checkReach(ctx, list)
}

// checkReach takes OutOfReach back from the readers whose peers answer: those were restarted, and their readers were not.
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

// RemoveReader takes a named reader that is not connected off the list. If none has that name, it ends the persistent MQTT session
// of that client ID, or else the consumer group. Their positions are then gone, and so messages no longer wait for them.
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

// records returns what the mesh knows of its readers. Without any, it asks for no tokens.
func (l *lags) records(ctx context.Context) ([]lag.Record, error) {
	snapshot, err := l.reading.snapshot(ctx, lag.Filters())
	if err != nil || len(snapshot.Values) == 0 {
		return nil, err
	}
	tokens, err := l.services.tokens(ctx, "")
	return append(lag.Connect(lag.Records(snapshot.Values), tokens), lag.Groups(snapshot.Values, tokens)...), err
}

// measure brings the gauges up to date, one step in a turn.
func (l *lags) measure(ctx context.Context, records []lag.Record) error {
	var gauges []*lag.Gauge
	err := l.shell.Call(ctx, func(now time.Time) {
		log := l.shell.Mesh.Log()
		gauges = lag.Renew(l.gauges, records, now.Add(-log.Reach(now).Oldest), now)
	})
	left := slices.Clone(gauges)
	for end := time.Now().Add(gaugeFor); err == nil && len(left) > 0 && time.Now().Before(end); time.Sleep(gaugePause) {
		left = slices.DeleteFunc(left, func(g *lag.Gauge) (done bool) {
			err = cmp.Or(err, l.shell.Call(ctx, func(time.Time) { done = g.Step(l.shell.Mesh.Log()) }))
			return done
		})
	}
	if err != nil {
		return err
	}
	return l.shell.Call(ctx, func(time.Time) { l.gauges = gauges })
}

// list is the last measurement. It runs on the loop.
func (l *lags) list(now time.Time) []Reader {
	reach := l.shell.Mesh.Log().Reach(now).Expected
	list := make([]Reader, 0, len(l.gauges))
	for _, g := range l.gauges {
		if g.Shard == 0 {
			list = append(list, readerOf(&g.Record))
		}
		list[len(list)-1].add(g, reach)
	}
	return list
}

// readerOf is a reader without what its gauges say.
func readerOf(record *lag.Record) Reader {
	r := Reader{Name: record.Name, MQTT: record.MQTT, Filters: record.Filters, Peer: record.Peer, Connected: record.Connected, SharesName: record.Shared}
	if record.Group == nil {
		return r
	}
	r.Group = true
	r.Bridge = strings.HasPrefix(r.Name, lag.BridgePrefix)
	r.Filters = slices.DeleteFunc(slices.Clone(r.Filters), func(filter string) bool { return filter == lag.NoTopic })
	r.Shards = len(record.Group.Shards)
	for _, m := range record.Group.Members {
		r.Members = append(r.Members, GroupMember{Peer: m.Peer, Label: m.Label, Shards: m.Shards, Job: m.Job})
	}
	slices.SortStableFunc(r.Members, func(a, b GroupMember) int { return strings.Compare(a.Peer, b.Peer) })
	if i := slices.IndexFunc(r.Members, func(m GroupMember) bool { return slices.Contains(m.Shards, 0) }); i >= 0 {
		r.Peer = r.Members[i].Peer
	}
	return r
}

// add adds the reader's gauge, or that of one of its shards. The log holds a message for the time of reach.
func (r *Reader) add(g *lag.Gauge, reach time.Duration) {
	r.Waiting += g.Count
	r.More = r.More || !g.Exact
	if !g.Connected {
		r.OutOfReach = r.OutOfReach || g.Open
		r.Missed = max(r.Missed, g.Missed) // each shard counts those of all
	}
	if g.Count > 0 {
		r.LagMS = max(r.LagMS, g.Lag.Milliseconds())
		r.AtRisk = r.AtRisk || lag.AtRisk(g.Lag, reach)
	}
	age := max(time.Now().UnixMilli()-g.Failure.At, 0)
	shown := age < r.LastErrorMS
	if g.Failure.Lasts != r.Failing { // a shard that is failing comes before one that has recovered
		shown = g.Failure.Lasts
	}
	if g.Failure.Text != "" && (r.LastError == "" || shown) {
		r.LastError = g.Failure.Text
		r.LastErrorMS = age
		r.Failing = g.Failure.Lasts
		r.GaveUp = strings.HasPrefix(g.Failure.Text, lag.GivenUp)
	}
}
