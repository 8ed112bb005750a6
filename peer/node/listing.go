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

	"hearsay/internal/outbox"
	"hearsay/peer/internal/lag"
	"hearsay/peer/internal/sending"
	table "hearsay/peer/internal/values"
	"hearsay/peer/journal"
)

const (
	// listEvery is how often the record of a named reader is written, at most.
	listEvery = time.Second
	// passEvery is how often it is written for a reader that only passes over other topics. A record that stood still would
	// leave the log, and show a loss.
	passEvery = 10 * time.Second
	// listPatience is how long one write may wait: for the values of the mesh, or for room in the lane.
	listPatience = 15 * time.Second
)

// listing keeps the record and the token of a named reader up to date. Nil does nothing.
type listing struct {
	services   *services
	name       string
	stop       context.CancelFunc // ends watchNamesakes
	passTicker *time.Ticker
	sharesName atomic.Bool // see Subscription.SharesName

	writing   sync.Mutex // keeps the writes in order, and guards these
	written   lag.Record // what the mesh was last told
	token     uint64     // the serial of the token which says that the reader is connected
	tokenData bool       // that token has the record

	mu        sync.Mutex  // guards these
	record    lag.Record  // what the next write has. Once it is not Open, writes are not delayed
	timer     *time.Timer // nil unless a write is planned
	namesakes bool        // there are other tokens of its name
	rewrite   bool        // that has changed since the last write, so the stored record may be another reader's
}

// enlist lists a new subscription under its name.
func (s *Subscription) enlist(options *ListenOptions, v *services, peer string) error {
	l := &listing{services: v, name: options.Name}
	l.record = lag.Record{Name: options.Name, Filters: slices.Clone(options.Topics), Peer: peer, Position: s.Position(), Open: true}
	if err := l.announce(nil); err != nil {
		return fmt.Errorf("the reader %q cannot be listed: %w", options.Name, err)
	}
	l.update() // a full table stops no reader
	ctx, stop := context.WithCancel(v.shell.Context())
	l.stop = stop
	l.passTicker = time.NewTicker(passEvery)
	go l.watchNamesakes(ctx)
	s.progress.listing = l
	return nil
}

// announce replaces the reader's token in one turn, so that no peer sees it twice, or not at all.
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

// change changes the record, and has it written.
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

// plan has the record written as it is.
func (l *listing) plan() { l.change(func(*lag.Record) {}) }

// move notes a position, unless it is empty, and whether a message was handled.
func (l *listing) move(position string, handled bool) {
	l.change(func(r *lag.Record) {
		r.Position = cmp.Or(position, r.Position)
		r.Failure.Lasts = r.Failure.Lasts && !handled
	})
}

func (l *listing) fail(text string) {
	l.change(func(r *lag.Record) { r.Failure = lag.NewFailure(text, time.Now()) })
}

// pass notes a position for the next write, and plans none.
func (l *listing) pass(position string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.record.Position = position
}

// passDue receives a value each passEvery.
func (l *listing) passDue() <-chan time.Time {
	if l == nil {
		return nil
	}
	return l.passTicker.C
}

func (l *listing) close() {
	if l == nil {
		return
	}
	l.stop()
	l.passTicker.Stop()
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
		l.warn("the progress of a named reader cannot be noted, so it is not listed, or seems further behind than it is", "err", err)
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
	ctx, cancel := context.WithTimeout(context.Background(), listPatience)
	defer cancel()
	post := outbox.Post{Topic: lag.Topic(l.name), Text: record.Text(), Keep: true, Transient: true}
	if !last.Open || !record.Open { // a power cut must not take a reader off the list
		post.Headers = []Header{{Key: table.UrgentHeader, Value: "1"}}
	}
	_, err := l.services.sender.Post(ctx, &post, sending.Options{})
	if err == nil {
		l.written = record
	}
	return err
}
