package node

import (
	"context"
	"time"

	"hearsay/peer/internal/lag"
	"hearsay/peer/wire"
)

// A namesake is another connected reader of the same name. A second token does not prove that there is one: that of a reader whose
// machine has crashed stays for a while, and the reader may have moved. So the warning waits until the other one has reacted, by
// giving its token data. One at a peer of release 0.5.0 does not react, and must outlast such a token.

// namesakePatience is longer than a token outlives its peer, in a mesh of any size.
const namesakePatience = 30 * time.Second

// watchNamesakes follows the tokens of the reader's name, until ctx ends.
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

// followTokens returns when the watch has ended.
func (l *listing) followTokens(ctx context.Context, w *PresenceWatch) {
	var held namesakes
	for _, t := range w.Present {
		held.take(PresenceChange{Kind: TokenArrived, Token: t})
	}
	for {
		several, proven := held.judge(time.Now())
		l.noteNamesakes(several, proven)
		wait, cancel := ctx, func() {}
		if several && !proven {
			wait, cancel = context.WithDeadline(ctx, held.since.Add(namesakePatience))
		}
		changes, err := w.Next(wait)
		timedOut := wait.Err() != nil && ctx.Err() == nil
		cancel()
		if err != nil && !timedOut {
			return
		}
		for _, c := range changes {
			held.take(c)
			// One that came and went within this batch has written the record too. A replaced token is released first.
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
	if before := l.sharesName.Swap(proven); proven && !before {
		l.warn("two connected readers have one name, and each gets every message: give each its own name, or make them a consumer group")
	}
}

// namesakes are the tokens of one name.
type namesakes struct {
	hasData map[tokenID]bool
	since   time.Time // from when there are several; zero while there are not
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

// judge reports whether there are several tokens, and whether several readers are alive.
func (n *namesakes) judge(now time.Time) (several, proven bool) {
	if len(n.hasData) < 2 {
		n.since = time.Time{}
		return false, false
	}
	if n.since.IsZero() {
		n.since = now
	}
	reacted := 0
	for _, has := range n.hasData {
		if has {
			reacted++
		}
	}
	return true, reacted >= 2 || now.Sub(n.since) >= namesakePatience
}
