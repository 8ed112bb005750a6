package simfleet

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
	"hearsay/internal/tracelabel"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/sim"
)

const (
	// valuesWithin is how long a caller waits for a new peer to load its values. It is longer than the peer's own timeout for
	// that.
	valuesWithin = 15 * time.Second
	// syncWithin is how long a caller waits for a disk sync in a Live fleet. A sync normally takes milliseconds.
	syncWithin = 15 * time.Second
)

// Post implements fleet.Poster. With data folders, it returns after the message is synced to disk. If time advances only in
// Sleep, or is slowed down, it returns immediately instead. The event fleet.Saved is then the acknowledgement.
func (f *Fleet) Post(ctx context.Context, peer int, post fleet.Post) (fleet.Published, error) {
	synced := make(chan error, 1)
	published, err := f.post(peer, &post, tracelabel.SenderOf(ctx), synced)
	if err != nil || post.Transient || !f.Saves() || f.Virtual() || f.Pace().Slowed() {
		return published, err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, syncWithin, fmt.Errorf("peer %d does not answer within %v", peer, syncWithin))
	defer cancel()
	select {
	case err = <-synced:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	if err != nil {
		return fleet.Published{}, fmt.Errorf("%w; the message may still arrive", err)
	}
	f.tell()
	published.Saved = true
	return published, nil
}

func (f *Fleet) post(peer int, post *fleet.Post, sender tracelabel.Sender, synced chan<- error) (fleet.Published, error) {
	defer f.tell()
	f.mu.Lock()
	defer f.mu.Unlock()
	p, err := f.running(peer)
	if err != nil {
		return fleet.Published{}, err
	}
	if sender != "" {
		f.spans.awaitLabel(p)
	}
	seq, err := f.publish(p, post)
	origin := p.origin()
	if post.Transient && err == nil {
		origin = p.host.TransientOrigin()
	}
	if sender != "" { // After an error, the label has no number and matches no message.
		f.spans.label(p, tracelabel.Message{Origin: origin, Seq: seq, Transient: post.Transient, Sender: sender})
	}
	if err != nil {
		return fleet.Published{}, err
	}
	m := message(journal.Message{
		Origin: origin, Name: p.host.Name, Seq: seq, Published: f.world.Time(), Context: f.traced,
		Topic: post.Topic, Headers: post.Headers, Kept: post.Keep, Text: post.Text, Transient: post.Transient,
	})
	m.TTLMS = post.TTL.Milliseconds()
	f.note(p, fleet.Event{Kind: fleet.Said, Message: m})
	if f.data && !post.Transient {
		f.awaitSync(p, m, synced)
	}
	return fleet.Published{ID: m.ID, TraceID: m.TraceID, Seq: seq}, f.broken()
}

func (f *Fleet) publish(p *place, post *fleet.Post) (seq uint64, err error) {
	if post.Keep && !p.host.KnowsValues() {
		// a real peer also blocks its caller until it has the values
		f.world.Until(valuesWithin, time.Millisecond, p.host.KnowsValues)
	}
	f.traced = wire.Context{}
	head := wire.Head{Topic: post.Topic, Headers: post.Headers, TTL: post.TTL.Truncate(time.Millisecond), Hidden: post.Hidden}
	if post.Transient {
		return p.host.PostTransient(head, post.Keep, post.Text)
	}
	if post.Topic == "" {
		return p.host.Publish(post.Text)
	}
	return p.host.Post(head, post.Keep, post.Text)
}

func (p *place) origin() wire.Origin { return wire.NewOrigin(p.host.ID(), uint64(p.run)) }

// Values implements fleet.Keeper.
func (f *Fleet) Values(_ context.Context, peer int) ([]fleet.Message, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	p, err := f.running(peer)
	if err != nil {
		return nil, err
	}
	if !p.host.KnowsValues() {
		return nil, sim.ErrValuesUnknown
	}
	var list []fleet.Message
	for _, m := range p.host.Values() {
		list = append(list, *message(m))
	}
	slices.SortFunc(list, func(a, b fleet.Message) int { return strings.Compare(a.Topic, b.Topic) })
	return list, nil
}
