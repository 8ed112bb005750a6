package node

import (
	"context"
	"time"

	"hearsay/internal/core/read/lag"
	"hearsay/internal/core/wire"
)

// This file warns if two connected readers have the same name (namesakes).
// Each named reader holds a presence token, but two tokens do not prove that there are two readers.
// The token of a crashed machine remains for a while, and its reader may have restarted on another machine.
//
// So a reader that sees a second token adds data to its own, and the warning waits until two tokens have data.

// watchNamesakes watches the presence tokens that have this reader's name, until ctx ends.
func (l *listing) watchNamesakes(ctx context.Context) {
	for ctx.Err() == nil {
		if w, err := l.services.watchTokens(ctx, lag.Topic(l.name)); err == nil {
			l.followTokens(ctx, w)
			w.Close()
		}
		select {
		case <-time.After(listEvery):
		case <-ctx.Done():
		}
	}
}

// followTokens detects other readers with this reader's name from the changes in w. It returns when w ends.
func (l *listing) followTokens(ctx context.Context, w *PresenceWatch) {
	var held namesakes
	for _, t := range w.Present {
		held.take(PresenceChange{Kind: TokenArrived, Token: t})
	}
	for {
		several, proven := held.judge()
		l.noteNamesakes(several, proven)
		changes, err := w.Next(ctx)
		if err != nil {
			return
		}
		for _, c := range changes {
			held.take(c)
			// Check after each change, because a reader with our name may have come and gone within this batch.
			// It has then overwritten our progress record, which must be written again.
			// Replacing our own token does not trigger this, because the old token is released first.
			if len(held.hasData) > 1 && !several {
				l.noteNamesakes(true, false)
			}
		}
	}
}

func (l *listing) noteNamesakes(several, proven bool) {
	l.mu.Lock()
	changed := l.namesakes != several
	l.namesakes = several
	l.rewrite = l.rewrite || changed
	l.mu.Unlock()
	if changed {
		l.plan()
	}
	before := l.sharesName.Swap(proven)
	if proven != before {
		l.noteChange()
	}
	if proven && !before {
		l.warn("two connected readers have one name, and each gets every message: give each its own name, or make them a consumer group")
	}
}

// namesakes tracks the presence tokens that have one reader's name.
type namesakes struct {
	hasData map[tokenID]bool
}

type tokenID struct {
	origin wire.Origin
	serial uint64
}

func (n *namesakes) take(c PresenceChange) {
	if n.hasData == nil {
		n.hasData = map[tokenID]bool{}
	}
	if id := (tokenID{c.Origin, c.Serial}); c.Kind == TokenArrived {
		n.hasData[id] = len(c.Data) > 0
	} else {
		delete(n.hasData, id)
	}
}

// judge reports whether more than one token exists (several), and whether more than one reader is known to be alive (proven).
func (n *namesakes) judge() (several, proven bool) {
	reacted := 0
	for _, has := range n.hasData {
		if has {
			reacted++
		}
	}
	return len(n.hasData) >= 2, reacted >= 2
}
