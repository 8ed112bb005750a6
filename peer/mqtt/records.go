package mqtt

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/mqtt/dating"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/mqtt/wills"
	"hearsay/internal/core/wire"
)

// records follows the sessions and wills in the table of values. It belongs to the node's loop.
type records struct {
	revision  uint64              // of the table, up to which it has looked
	erased    uint64              // the table's, at that time
	sessions  map[string][]string // the topics of a client's records, by its hash
	published map[string]bool     // the topics whose value is a will
	values    sessions.Watermarks // of the values that the table has had, other than hidden ones
	board     *wills.Board
}

// storedSession is a session's record in the table.
type storedSession struct {
	topic   string
	stamp   values.Stamp
	text    []byte
	written time.Duration // in the table's time
	ttl     time.Duration
}

// headerClock has the reading of its writer's dating.Clock in a session's record, which a peer need not decode to follow that.
const headerClock = "mqtt-clock"

// openRecords begins to follow the records, and to show wills.
func (s *Server) openRecords() {
	earlier, err := recordRun(s.core.Folder, s.node.ID())
	if err != nil {
		s.log.Warn("MQTT: this run is not noted in the data folder, so after a crash its clients' wills are only shown for the first day: check the disk", "err", err)
	}
	s.records = records{sessions: map[string][]string{}, published: map[string]bool{}, board: wills.NewBoard(s.node.ID(), earlier, s.table)}
	s.onLoop(func(time.Time) { s.core.SetOverlay(nativeViews{s}) })
}

// followRecords takes what has changed in the table. It runs on the loop.
func (s *Server) followRecords(now time.Time) {
	r := &s.records
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, v := range s.table.Since(r.revision) {
		switch {
		case v.Replaced:
		case strings.HasPrefix(v.Topic, wills.Topics):
			s.takeWillRecord(now, v)
		case sessions.HashIn(v.Topic) != "":
			s.takeSessionRecord(now, v)
		default:
			s.takeRetained(now, v)
		}
	}
	r.revision = s.table.Revision()
	if r.erased == s.table.Erased() {
		return
	}
	r.erased = s.table.Erased() // some deletions have left no entry
	for e := range r.board.Entries() {
		if strings.HasPrefix(e.Key, wills.Topics) && s.table.Get(e.Key) == nil {
			r.board.Remove(now, e.Key)
		}
	}
	maps.DeleteFunc(r.published, func(topic string, _ bool) bool { return s.table.Get(topic) == nil })
	for hash := range r.sessions {
		s.storedSessions(hash)
	}
}

func (s *Server) takeWillRecord(now time.Time, v *values.Value) {
	e := wills.Entry{Key: v.Topic, Stamp: v.Stamp, PeerName: v.Name}
	if json.Unmarshal(v.Text, &e.Record) != nil || wire.CheckTopic(e.Will.Topic) != nil {
		s.records.board.Remove(now, v.Topic)
		if c := s.willSlots[v.Topic]; c != nil && !v.Own {
			c.will.unsaved.Store(true)
		}
		return
	}
	e.Began = v.Published - e.Age
	s.clock.Observe(now, e.Since, s.core.Log.Instant(now)-e.Began)
	s.records.board.Set(now, e)
}

func (s *Server) takeSessionRecord(now time.Time, v *values.Value) {
	hash := sessions.HashIn(v.Topic)
	if topics := s.records.sessions[hash]; !slices.Contains(topics, v.Topic) {
		s.records.sessions[hash] = append(topics, v.Topic)
	}
	s.storedSessions(hash)
	if v.Own && !v.Expired {
		return
	}
	if reading, err := strconv.ParseUint(values.Header(v.Headers, headerClock), 10, 63); err == nil {
		s.clock.Observe(now, reading, s.core.Log.Instant(now)-v.Published)
	}
	if c := s.clientsByHash[hash]; c != nil {
		c.session.unmerged.Store(true)
	}
}

// takeRetained learns the number of a connection from its write. If that is the will of one that lives here, this peer was cut off
// for a day, and the client must send its birth again.
func (s *Server) takeRetained(now time.Time, v *values.Value) {
	if !v.Hidden {
		s.records.values.Add(v.Stamp)
	}
	delete(s.records.published, v.Topic)
	w, ok := dating.WriterOf(v)
	if !ok {
		return
	}
	s.clock.Observe(now, w.Since, s.core.Log.Instant(now)-v.Published)
	if w.Count != dating.Last {
		return
	}
	s.records.published[v.Topic] = true
	for _, connection := range s.roster[w.Client] {
		if c := s.clients[connection.Name]; c != nil && c.connection.Since == w.Since {
			c.dismiss(errDeclared)
		}
	}
}

// storedSessions returns the records of a client, and forgets those that are gone. It runs on the loop.
func (s *Server) storedSessions(hash string) (list []storedSession) {
	index := s.records.sessions
	index[hash] = slices.DeleteFunc(index[hash], func(topic string) bool {
		v := s.table.Get(topic)
		return v == nil || v.Deleted()
	})
	for _, topic := range index[hash] {
		v := s.table.Get(topic)
		list = append(list, storedSession{topic, v.Stamp, v.Text, v.Published, v.TTL})
	}
	if len(list) == 0 {
		delete(index, hash)
	}
	return list
}

// allSessions returns the records of each client.
func (s *Server) allSessions() (all [][]storedSession) {
	s.onLoop(func(now time.Time) {
		s.followRecords(now)
		for hash := range s.records.sessions {
			all = append(all, s.storedSessions(hash))
		}
	})
	return all
}

// awaitValues gives a peer that has just started the time to load the values. Those that come later still reach their clients,
// so a table that is full or incomplete refuses nobody.
func (s *Server) awaitValues(ctx context.Context) {
	if !s.loaded.Load() {
		_, _ = s.node.Values(ctx, ownLevel)
		s.loaded.CompareAndSwap(false, ctx.Err() == nil)
	}
}
