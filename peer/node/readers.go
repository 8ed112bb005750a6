package node

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"hearsay/peer/internal/lag"
	"hearsay/peer/internal/sessions"
	"hearsay/peer/node/internal/shell"
)

// Reader is a named reader, or a persistent MQTT session, anywhere in the mesh.
type Reader struct {
	Name      string   `json:"name"` // of a session, the client ID
	MQTT      bool     `json:"mqtt,omitempty"`
	Filters   []string `json:"filters,omitempty"`
	Peer      string   `json:"peer"` // at which it has last read
	Connected bool     `json:"connected"`

	// Waiting is how many messages it has yet to handle. With More, counting has ended early, and there may be more.
	Waiting uint64 `json:"waiting"`
	More    bool   `json:"more,omitempty"`
	// LagMS is the age of the oldest of them. AtRisk says that this is over three quarters of the time for which the log holds one.
	LagMS  int64 `json:"lag_ms"`
	AtRisk bool  `json:"at_risk,omitempty"`
	// Missed is how many messages of any topic have left the log behind a reader that has stopped.
	Missed uint64 `json:"missed,omitempty"`
}

// ReadersStatus sums up [Node.Readers]. A call of Status has it measured anew for later calls.
type ReadersStatus struct {
	Count   int    `json:"count"`             // How many there are
	AtRisk  int    `json:"at_risk"`           // How many are about to miss messages
	LagMS   int64  `json:"lag_ms"`            // Age of the oldest message that waits for one
	Slowest string `json:"slowest,omitempty"` // That reader's name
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
	// Status has the readers measured at most every gaugeEvery, and for one part in gaugeShare of the time.
	gaugeEvery = 5 * time.Second
	gaugeShare = 20
)

// lags is the part of a node that measures how far the mesh's named readers are behind. The loop owns its state.
type lags struct {
	shell      *shell.Shell
	reading    *reading // has the readers' records, which are kept values
	shortLived bool     // Config.ShortLived

	gauges  []*lag.Gauge // one for each reader, as of the last measurement
	dueAt   time.Time    // the earliest time of the next measurement for the status
	running bool         // such a measurement is running
}

// Readers lists the named readers and the persistent MQTT sessions of the mesh, and how far each is behind in this node's log.
// A reader's progress is a few seconds old.
func (n *Node) Readers(ctx context.Context) ([]Reader, error) {
	connected, err := n.services.ownNames(ctx)
	if err != nil {
		return nil, err
	}
	if err := n.lags.measureReaders(ctx); err != nil {
		return nil, err
	}
	var list []Reader
	err = n.shell.Call(ctx, func(now time.Time) { list = n.lags.listReaders(now, connected) })
	slices.SortStableFunc(list, func(a, b Reader) int { return strings.Compare(a.Name, b.Name) })
	return list, err
}

// ownNames are those that peers announce for their clients.
func (v *services) ownNames(ctx context.Context) (map[string]bool, error) {
	w, err := v.watchTokens(ctx, lag.Prefix+"#") // it keeps the lists here for the second look
	if err != nil {
		return nil, err
	}
	defer w.Close()
	clients, err := v.tokens(ctx, sessions.Tokens+"#")
	names := map[string]bool{}
	for _, token := range slices.Concat(w.Present, clients) {
		names[token.Name] = true
	}
	return names, err
}

// RemoveReader takes a named reader that has stopped off the list.
func (n *Node) RemoveReader(ctx context.Context, name string) error {
	if err := lag.CheckName(name); err != nil {
		return err
	}
	records, err := n.Values(ctx, lag.Topic(name))
	if err != nil {
		return err
	}
	connected, err := n.services.ownNames(ctx)
	switch {
	case err != nil:
		return err
	case len(records) == 0:
		return ErrNoReader
	case connected[lag.Topic(name)]:
		return ErrReaderConnected
	}
	_, err = n.Send(ctx, Post{Topic: lag.Topic(name), Keep: true})
	return err
}

// measureReaders brings the gauges up to date, one step in a turn.
func (l *lags) measureReaders(ctx context.Context) error {
	snapshot, err := l.reading.snapshot(ctx, lag.Filters())
	if err != nil {
		return err
	}
	records := lag.Records(snapshot.Values)
	var gauges []*lag.Gauge
	err = l.shell.Call(ctx, func(now time.Time) {
		gauges = lag.Renew(l.gauges, records, now.Add(-l.shell.Mesh.Log().Reach(now).Oldest))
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

func (l *lags) listReaders(now time.Time, connected map[string]bool) []Reader {
	reach := l.shell.Mesh.Log().Reach(now).Expected
	list := make([]Reader, len(l.gauges))
	for i, g := range l.gauges {
		list[i] = Reader{Name: g.Name, MQTT: g.MQTT, Filters: g.Filters, Peer: g.Peer, Waiting: g.Count, More: !g.Exact}
		list[i].Connected = len(connected) > 0 && connected[g.Token()]
		if !list[i].Connected {
			list[i].Missed = g.Missed
		}
		if g.Count > 0 {
			age := g.Lag
			list[i].LagMS = age.Milliseconds()
			list[i].AtRisk = lag.AtRisk(age, reach)
		}
	}
	return list
}

// measureIfDue begins the next measurement for the status.
func (l *lags) measureIfDue(now time.Time) {
	if !l.running && !now.Before(l.dueAt) && !l.shortLived && l.shell.Mesh.Log().ValueTable().Len() > 0 {
		l.running = true
		l.shell.Go(func() {
			_ = l.measureReaders(l.shell.Context()) // the state of the values says why it fails
			l.shell.Tell(func(end time.Time) {
				l.running = false
				l.dueAt = end.Add(max(gaugeEvery, gaugeShare*end.Sub(now)))
			})
		})
	}
}

// addReaders adds the last measurement to a status.
func (l *lags) addReaders(status *Status, now time.Time) {
	l.measureIfDue(now)
	if len(l.gauges) == 0 {
		return
	}
	sum := &ReadersStatus{Count: len(l.gauges)}
	for _, r := range l.listReaders(now, nil) {
		if r.AtRisk {
			sum.AtRisk++
		}
		if r.LagMS > sum.LagMS {
			sum.LagMS = r.LagMS
			sum.Slowest = r.Name
		}
	}
	status.Readers = sum
}
