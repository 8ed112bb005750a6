package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	table "hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/lag"
	"hearsay/internal/core/send/outbox"
	"hearsay/peer/internal/shell/sending"
)

const (
	// listEvery is the minimum interval between writes of a named reader's progress record.
	listEvery = time.Second
	// passEvery is how often a named reader's position is recorded while no message matches its filters.
	// The position still advances past messages of other topics.
	// Without these writes, the recorded position would fall out of the log, and the reader would appear to have lost messages.
	passEvery = 10 * time.Second
	// listTimeout is the timeout for publishing a named reader's progress record.
	// That may have to wait until the node has loaded the kept values, or has room for another transient message.
	listTimeout = 15 * time.Second
)

// listing makes a named reader visible to Node.Readers on all peers.
// It publishes the reader's position as a kept value, and holds a presence token while the reader is connected.
// The methods that a subscription calls do nothing on a nil listing.
type listing struct {
	services    *services
	name        string
	stop        context.CancelFunc // ends watchNamesakes
	noteChange  func()             // Subscription.noteChange
	passTimer   *time.Timer
	passPlanned atomic.Bool // passTimer is running, or its tick has not been handled
	sharesName  atomic.Bool // the result of Subscription.SharesName

	writing   sync.Mutex // serializes writes, and guards the next three fields
	written   lag.Record // the record that was last published
	token     uint64     // the serial number of the presence token that shows the reader as connected
	tokenData bool       // the token's data is a copy of the record, which is needed while two readers share the name

	mu        sync.Mutex  // guards the fields below
	record    lag.Record  // the record for the next write; once Open is false, writes are immediate
	timer     *time.Timer // nil unless a write is scheduled
	namesakes bool        // another reader holds a token with the same name
	rewrite   bool        // The next write must not be skipped, because a reader with the same name may have overwritten our record.
}

// folderID returns the ID of the node's data folder, or "" without one. It runs on the event loop.
func (n *Node) folderID() string {
	if id := n.shell.Mesh.Log().Evidence().Identity().ID; id != 0 {
		return fmt.Sprintf("%016x", id)
	}
	return ""
}

// enlist registers a new subscription as a named reader.
func (s *Subscription) enlist(options *ListenOptions, v *services, peer, folder string) error {
	l := &listing{services: v, name: options.Name, noteChange: s.noteChange, passTimer: time.NewTimer(passEvery)}
	l.passPlanned.Store(true)
	l.record = lag.Record{Name: options.Name, Filters: slices.Clone(options.Topics), Peer: peer, Folder: folder, Position: s.Position(), Open: true}
	if err := l.announce(nil); err != nil {
		return fmt.Errorf("the reader %q cannot be listed: %w", options.Name, err)
	}
	l.update() // update only logs an error, because a full table of values must not stop a reader.
	ctx, stop := context.WithCancel(v.shell.Context())
	l.stop = stop
	go l.watchNamesakes(ctx)
	s.mu.Lock() // The event loop is already filling the subscription.
	defer s.mu.Unlock()
	s.progress.listing = l
	return nil
}

// announce replaces the reader's presence token with one that carries data.
// It releases the old token and takes the new one in a single call on the event loop, so other peers always see exactly one.
func (l *listing) announce(data []byte) error {
	v := l.services
	refusal := ErrClosed
	err := v.shell.Call(context.Background(), func(now time.Time) {
		if !v.shell.Leaving() {
			v.presence.state.Release(l.token)
			l.token, refusal = v.presence.state.Hold(lag.Topic(l.name), data)
			v.tendPresence(now)
		}
	})
	l.tokenData = data != nil
	return cmp.Or(err, refusal)
}

// change applies edit to the record and schedules a write. If the reader is closed, it writes immediately.
func (l *listing) change(edit func(*lag.Record)) {
	if l == nil {
		return
	}
	l.mu.Lock()
	edit(&l.record)
	open := l.record.Open
	if l.timer == nil && open {
		l.timer = time.AfterFunc(listEvery, l.update)
	}
	l.mu.Unlock()
	if !open {
		l.update()
	}
}

// plan schedules a write of the unchanged record.
func (l *listing) plan() { l.change(func(*lag.Record) {}) }

// move records a new position, unless position is empty. If handled is true, it also clears the reader's failing state.
func (l *listing) move(position string, handled bool) {
	l.change(func(r *lag.Record) {
		r.Position = cmp.Or(position, r.Position)
		r.Failure.Lasts = r.Failure.Lasts && !handled
	})
}

func (l *listing) fail(text string) {
	l.change(func(r *lag.Record) { r.Failure = lag.NewFailure(text, time.Now()) })
}

// setPosition stores a position for the next write, without scheduling one.
func (l *listing) setPosition(position string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.record.Position = position
}

// planPass makes passDue fire within passEvery. Call it when the recorded position may be out of date.
func (l *listing) planPass() {
	if l != nil && !l.passPlanned.Swap(true) {
		l.passTimer.Reset(passEvery)
	}
}

// passDue returns a channel that receives a tick after planPass.
func (l *listing) passDue() <-chan time.Time {
	if l == nil {
		return nil
	}
	return l.passTimer.C
}

func (l *listing) close() {
	if l == nil {
		return
	}
	l.stop()
	l.passTimer.Stop()
	l.change(func(r *lag.Record) { r.Open = false })
	l.writing.Lock()
	token := l.token
	l.writing.Unlock()
	l.services.shell.Tell(func(now time.Time) {
		l.services.presence.state.Release(token)
		l.services.tendPresence(now)
	})
}

func (l *listing) update() {
	if err := l.write(); err != nil && !errors.Is(err, ErrClosed) {
		l.planPass() // This retries the write.
		l.warn("the progress of a named reader cannot be recorded, so it is not listed, or seems further behind than it is", "err", err)
	}
}

func (l *listing) warn(text string, args ...any) {
	shell := l.services.shell
	shell.Tell(func(time.Time) { shell.Warn(text, append([]any{"reader", l.name}, args...)...) })
}

func (l *listing) write() error {
	l.writing.Lock()
	defer l.writing.Unlock()
	l.mu.Lock()
	record := l.record
	namesakes := l.namesakes
	if l.rewrite && record.Open {
		l.rewrite = false
		l.written = lag.Record{}
	}
	if l.timer != nil {
		l.timer.Stop()
		l.timer = nil
	}
	l.mu.Unlock()
	last := &l.written
	if last.Name != "" && record.Open == last.Open && record.Failure == last.Failure && journal.SamePlace(record.Position, last.Position) {
		return nil
	}
	record.Written = time.Now().UnixMilli()
	if record.Open && (namesakes || l.tokenData) {
		var data []byte
		if namesakes {
			data = record.TokenData()
		}
		if err := l.announce(data); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), listTimeout)
	defer cancel()
	post := outbox.Post{Topic: lag.Topic(l.name), Text: record.Text(), Keep: true, Transient: true}
	if !last.Open || !record.Open {
		// Ask for an early disk sync when the reader opens or closes, so that those records survive a power failure.
		post.Headers = []Header{{Key: table.UrgentHeader, Value: "1"}}
	}
	_, err := l.services.sender.Post(ctx, &post, sending.Options{})
	if err == nil {
		l.written = record
	}
	return err
}
