package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/internal/outbox"
	"hearsay/internal/presence"
	"hearsay/peer/wire"
)

// Token is a name that a running program holds. Origin and Serial together tell it from every other token. Its fields and method:
//
//	Name     string      // written like a topic
//	Data     []byte      // read only
//	PeerName string      // of the peer at which it is held
//	Origin   wire.Origin // one run of that peer
//	Serial   uint64      // counts the tokens of that run from 1
//
//	Peer() wire.ID // of that peer
type Token = presence.Token

// PresenceChange is an arrival or a departure. Its fields and method:
//
//	Kind PresenceKind
//	Token // embedded, with Name, Data and the rest
//
//	Peer() wire.ID // of the peer at which the token is held
type PresenceChange = presence.Change

// PresenceKind is a string that says what has happened to a token: [TokenArrived], [TokenReleased] or [TokenSilent].
type PresenceKind = presence.Kind

// The kinds of a PresenceChange.
const (
	// TokenArrived is for a token that was announced, or whose peer is in reach again.
	TokenArrived = presence.Arrived
	// TokenReleased is for one that its program has given up, or whose peer was closed.
	TokenReleased = presence.Released
	// TokenSilent is for one whose peer has crashed, hangs, or is cut off.
	TokenSilent = presence.Silent
)

const (
	// MaxTokens is the most tokens of one node.
	MaxTokens = presence.MaxTokens
	// MaxTokenData is the most bytes of a token's data.
	MaxTokenData = presence.MaxData

	// presencePatience is how long Presence waits for lists: until a holder that has died is silent.
	presencePatience = 15 * time.Second
	// presencePoll is how often it looks whether they have come.
	presencePoll = 20 * time.Millisecond
)

// The errors of Announce and Presence, besides ErrBadTopic for a name or a filter. Use errors.Is: each comes with the cause.
var (
	// ErrTooManyTokens is for a token beyond MaxTokens.
	ErrTooManyTokens = presence.ErrTooManyTokens
	// ErrTooMuchData is for data beyond MaxTokenData.
	ErrTooMuchData = presence.ErrTooMuchData
	// ErrPresenceIncomplete is for a node that hears a holder, and does not get its tokens.
	ErrPresenceIncomplete = errors.New("this peer does not know all announced names")
)

// presenceState is the loop's part in presence. It costs nothing until it is used.
type presenceState struct {
	state      *presence.State  // this peer's tokens, and its view of the others'
	timer      *time.Timer      // fires at that state's deadline; nil until it has had one
	watches    []*PresenceWatch // the watches that are open
	overruns   uint64           // how many watches were ended for being slow
	warnedFull uint64           // how many lists had found no room, at the last warning of that
}

// CheckToken says why Announce would refuse a name with this data, whatever the state of the node.
func CheckToken(name string, data []byte) error { return presence.Check(name, data) }

// Announce holds a name until the context ends or the node is closed, and returns at once. A name is written like a topic.
// Several programs may hold one, also at one node. Announce copies data.
func (n *Node) Announce(ctx context.Context, name string, data []byte) error {
	return n.services.announce(ctx, name, data)
}

func (v *services) announce(ctx context.Context, name string, data []byte) error {
	if v.sendOnly {
		return errReceivesNothing
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	var serial uint64
	refusal := ErrClosed
	err := v.shell.Call(ctx, func(now time.Time) {
		if !v.shell.Leaving() {
			serial, refusal = v.presence.state.Hold(name, data)
			v.tendPresence(now)
		}
	})
	if err != nil {
		return err
	}
	if refusal != nil {
		return refusal
	}
	context.AfterFunc(ctx, func() {
		v.shell.Tell(func(now time.Time) {
			v.presence.state.Release(serial)
			v.tendPresence(now)
		})
	})
	return nil
}

// Tokens returns the present tokens whose names match the filter, sorted by name. It is Presence without the changes.
func (n *Node) Tokens(ctx context.Context, filter string) ([]Token, error) {
	return n.services.tokens(ctx, filter)
}

func (v *services) tokens(ctx context.Context, filter string) ([]Token, error) {
	w, err := v.watchTokens(ctx, filter)
	if err != nil {
		return nil, err
	}
	w.Close()
	return w.Present, nil
}

// Presence returns the present tokens whose names match the filter, and then their changes until the context ends. The empty
// filter matches all. It first fetches the lists that the node lacks, which takes about a second at a node that has just started.
// If one does not come within 15 seconds, the error is ErrPresenceIncomplete.
func (n *Node) Presence(ctx context.Context, filter string) (*PresenceWatch, error) {
	return n.services.watchTokens(ctx, filter)
}

func (v *services) watchTokens(ctx context.Context, filter string) (*PresenceWatch, error) {
	if v.sendOnly {
		return nil, errReceivesNothing
	}
	w := &PresenceWatch{stopped: v.shell.Done(), wake: make(chan struct{}, 1)}
	if filter != "" {
		parsed, err := wire.ParseFilter(filter)
		if err != nil {
			return nil, err
		}
		w.filter = &parsed
	}
	w.ctx, w.cancel = context.WithCancelCause(ctx)
	err := v.shell.Call(ctx, func(now time.Time) {
		v.presence.watches = append(v.presence.watches, w)
		v.tendPresence(now)
	})
	context.AfterFunc(w.ctx, func() {
		v.shell.Tell(func(now time.Time) {
			v.presence.watches = slices.DeleteFunc(v.presence.watches, func(other *PresenceWatch) bool { return other == w })
			v.tendPresence(now)
		})
	})
	if err == nil {
		err = v.beginWatch(w)
	}
	if err != nil {
		w.Close()
		return nil, err
	}
	w.Present = slices.DeleteFunc(w.Present, func(t Token) bool { return !w.matches(t.Name) })
	slices.SortFunc(w.Present, presence.Compare)
	return w, nil
}

// beginWatch waits until the view is complete. It takes the tokens in the turn in which changes begin to count.
func (v *services) beginWatch(w *PresenceWatch) error {
	var lacking []string
	for waited := time.Duration(0); waited < presencePatience; waited += presencePoll {
		err := v.shell.Call(w.ctx, func(now time.Time) {
			v.tendPresence(now)
			state := v.presence.state
			lacking = state.Lacking()
			if state.Complete(now) {
				w.begun = true
				w.Present = state.Tokens()
				w.Alone = v.monitor.Alone()
			}
		})
		if err != nil || w.begun {
			return err
		}
		select {
		case <-time.After(presencePoll):
		case <-w.ctx.Done():
			return context.Cause(w.ctx)
		}
	}
	return fmt.Errorf("%w: the lists of [%s] have not come within %v; check its links and limits (`peer status`), and try again",
		ErrPresenceIncomplete, strings.Join(lacking, ", "), presencePatience)
}

func (v *services) wantsPresence() bool { return len(v.presence.watches) > 0 || v.groups.Active() }

// tendPresence runs on the loop after each change to the state, and at its deadline.
func (v *services) tendPresence(now time.Time) {
	p := &v.presence
	p.state.Want(now, v.wantsPresence())
	p.state.Advance(now, func(m presence.Message) bool {
		_, err := v.sender.PostOwn(outbox.Post{Topic: presence.Topic, TTL: m.TTL, Text: m.Text}, wire.Context{}, false) // beats would outnumber all other traces
		return err == nil || errors.Is(err, ErrClosed)                                                                  // a node that leaves has said its last word
	})
	if changes := p.state.Changes(); len(changes) > 0 {
		v.groups.See(changes)
		for _, w := range p.watches {
			if w.begun && !w.add(changes) {
				p.overruns++
			}
		}
	}
	if count := p.state.Limits()["presence-bytes"]; count > p.warnedFull {
		p.warnedFull = count
		v.shell.Warn("the announced names of the mesh have no room in this peer, so it does not list all: announce them with less data", "limit_bytes", presence.MaxViewBytes)
	}
	switch due := p.state.Deadline(); {
	case !due.IsZero() && p.timer == nil:
		p.timer = v.shell.After(max(due.Sub(now), time.Nanosecond), v.tendPresence)
	case !due.IsZero():
		p.timer.Reset(max(due.Sub(now), time.Nanosecond))
	case p.timer != nil:
		p.timer.Stop()
	}
}

// presenceLinked says that the node has got its first link, or lost its last. The core's effects are being performed, so what
// follows from it waits for a later turn.
func (v *services) presenceLinked(linked bool) {
	v.presence.state.Linked(v.shell.Now(), linked)
	if linked && v.wantsPresence() {
		go v.shell.Tell(v.tendPresence)
	}
}

// releaseTokens tells the mesh that the tokens of a node that stops are released.
func (v *services) releaseTokens() {
	v.presence.state.ReleaseAll()
	v.tendPresence(v.shell.Now())
}
