package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"hearsay/internal/lack"
	"hearsay/internal/readers"
	"hearsay/peer/internal/lag"
	"hearsay/peer/internal/sending"
	"hearsay/peer/journal"
)

// ListenOptions say what a subscription gets, and where it begins. The zero value is what other peers publish from now on.
type ListenOptions struct {
	// Topics are filters, with MQTT's + and #. The subscription gets messages that match one of them, and so no plain ones.
	// Without filters it gets everything.
	Topics []string
	// Own includes what this node publishes.
	Own bool
	// History begins with all that the mesh still keeps.
	History bool
	// Current begins with the kept values that match, which have Message.Current set. Nothing is missed between them and the
	// changes that follow.
	Current bool
	// Deletions adds to those the deletions that the peer remembers, for a reader that keeps a copy of the values.
	Deletions bool
	// NoTransient leaves transient messages out.
	NoTransient bool
	// CatchUp puts the current values behind the messages that wait at Position, and leaves out those that the messages have
	// set. Without it the values come first, and the changes that led to them do not come.
	CatchUp bool
	// Gap is for a reader that has lost its position. It is told of a gap, as if Resume had found one.
	Gap bool
	// Position is where an earlier subscription ended: see Resume. It takes the place of History.
	Position string

	// Since begins with what was published since then. It takes the place of History, and Position takes its place.
	Since time.Time
	// Until ends the subscription behind what was published until then, and ToEnd behind what the node has now. Next then
	// returns io.EOF, and the position lies before all later messages. It first waits for those that the neighbors have and the
	// node lacks. [Subscription.Incomplete] then says whether some may be missing all the same.
	Until time.Time
	ToEnd bool

	// Name lists the reader in [Node.Readers] of every peer, until it is removed. It is written like a topic. The reader must
	// still keep its own position.
	Name string
	// Confirms says that a message counts as handled only when [Subscription.Handled] says so.
	Confirms bool
}

// check says what is wrong with the times and the name.
func (o *ListenOptions) check() error {
	switch {
	case o.ToEnd && !o.Until.IsZero():
		return errors.New("a subscription has one end: leave Until or ToEnd out")
	case !o.Until.IsZero() && o.Until.Before(o.Since):
		return fmt.Errorf("until (%s) is before since (%s): exchange them", o.Until.Format(time.RFC3339), o.Since.Format(time.RFC3339))
	case o.Name != "":
		return lag.CheckName(o.Name)
	}
	return nil
}

// Listen begins a subscription. The error says what is wrong with the options. Message.Missed and Message.Gap may be about
// any topic, since nobody knows the topic of a message that is gone.
//
// Of one topic's kept values, a subscription gets none after a newer one, and it ends on the one that all peers agree on. From one
// subscription to the next, compare Message.Version. With Current, Listen waits as [Node.Snapshot] does, and may fail with ErrIncomplete.
func (n *Node) Listen(options ListenOptions) (*Subscription, error) {
	filters, err := parseFilters(options.Topics)
	if err := cmp.Or(err, options.check()); err != nil {
		return nil, err
	}
	if (options.Current || options.Name != "") && n.cfg.SendOnly {
		return nil, sending.ErrNoValues
	}
	wanted := readers.Options{
		Filters: filters, Own: options.Own, History: options.History, Current: options.Current, Deletions: options.Deletions,
		CatchUp: options.CatchUp, NoTransient: options.NoTransient, Gap: options.Gap,
		Since: options.Since, Until: options.Until, ToEnd: options.ToEnd, Resumable: options.Name != "",
	}
	if options.Position != "" {
		if wanted.From, err = n.reading.parsePosition(options.Position); err != nil {
			return nil, err
		}
	}
	if options.Current {
		if err := n.reading.withAllValues(context.Background(), func(time.Time) {}); err != nil && !errors.Is(err, ErrClosed) {
			return nil, err
		}
	}
	s := n.reading.begin(wanted, func(s *Subscription, _ time.Time) {
		s.alone = n.shell.Mesh.ValueState() == journal.ValuesAlone
		s.forgotten = n.shell.Mesh.Log().Forgotten()
		s.progress.confirms = options.Confirms
		if s.reader.Incomplete() == lack.Expired { // other causes are known only at the end
			s.noteIncomplete(lack.Expired)
		}
		if wait := s.reader.EndsIn(); wait > 0 {
			s.ending = n.shell.After(wait, n.shell.Mesh.Log().Advance)
		}
	})
	if options.Name != "" {
		if err := s.enlist(&options, n.services, n.Name()); err != nil {
			s.Close()
			return nil, err
		}
	}
	return s, nil
}

// Alone reports whether the node had no neighbor when Listen returned the subscription. Other peers may then have newer values.
func (s *Subscription) Alone() bool { return s.alone }

// Forgotten is greater than the Message.Version of each deletion that the node had forgotten when Listen returned the subscription.
// It is empty if there was none. A reader that has a lower value, and gets nothing of its topic among the current values and
// deletions, must take it for deleted.
func (s *Subscription) Forgotten() string { return s.forgotten }

// rawReader is a reader for Config.Watch, which sees every message that the node takes.
func rawReader(log *journal.Log) journal.Reader {
	r := log.Tail(true)
	r.Raw()
	return r
}

// Opening reports whether a subscription with ListenOptions.Current may have more of its first values to give. Once it has
// been false, the reader has had every value that this node had when the subscription began. It belongs to the reader, as Next does.
func (s *Subscription) Opening() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reader.Opening(s.err == ErrClosed)
}
