package overlay

import (
	"math/rand/v2"
	"net/netip"
	"time"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// Config describes a peer. Serve must not be less than Links, and Links must be one or more.
type Config struct {
	ID      wire.ID
	Name    string
	Port    uint16 // where the shell listens
	Links   int    // outgoing links wanted
	Serve   int    // incoming links offered
	Started time.Time
	Join    bool // there is a join list: the shell answers Resolve effects
	Proven  bool // the shell has the far side of each connection prove its ID: nobody can claim another's
	// SendOnly makes the peer a sender: it dials one peer, and takes no links. Links and Serve do not count. See sender.go.
	SendOnly bool
	// ShortLived has the peer take no links and serve no senders, although it dials as others do. So nobody relies on it alone.
	ShortLived bool
	// Advertise is where others can dial us, if not at Port on the host that our connections come from. Its host may be
	// invalid and its port zero: then that part is as usual. See dialback.go.
	Advertise netip.AddrPort
	// JoinPorts is how many ports are tried, from wire.MinPort up, at a host of the join list. Zero means one.
	JoinPorts int
	// Sample decides whether a trace that begins here is recorded. It must be a function of its arguments alone.
	// Nil records nothing.
	Sample func(parent wire.Context, trace wire.TraceID) bool
}

// Overlay is the membership of one peer. It is not safe for concurrent use.
type Overlay struct {
	cfg      Config
	rng      *rand.Rand
	spans    *rand.Rand // names spans; apart from rng, so that recording them changes nothing else
	now      time.Time  // of the call in progress
	present  moment     // the same
	started  time.Time  // what moments count from
	stopping bool       // Leave comes soon
	fleeting bool       // and this ordinary peer has run for less than shortLivedUptime
	leaving  bool

	declinesSenders bool // see DeclineSenders
	handsOver       bool // see HandsOver

	conns    []*conn   // oldest first; see forget
	last     wire.Conn // the newest name of a connection
	in, out  int       // links by direction. Invariant: in <= Serve, out <= Links
	refusals int       // dials refused by full peers since the last link came up
	shutOut  bool      // we have no link, and were turned away as a guest

	peers   []*peer // the candidates, neighbors included; see peers.go
	dropped *peer   // the last candidate that trim dropped, whose memory the next rumour takes; or nil
	dialing bucket  // dials for links that may still be made

	outdated []*outdated // the peers that we refuse because of their release

	timers   [timers]time.Time
	root     root
	line     line
	heal     heal
	repeats  repeatedDials
	mix      mix
	crowd    crowd
	answered []answered // the answers within answerEvery: the last one for each place

	searchWait  time.Duration // the pause after the next search
	shuffleWait time.Duration // the pause after the next shuffle, while we need candidates
	nonce       uint64        // of the last ping
	bridgeAfter time.Time     // no bridge before
	holdDown    holdDown
	newsAfter   time.Time // no reset of Trickle before

	counts   counts
	effects  outbox[Effect]
	events   outbox[Event]
	deadline time.Time
	changed  bool // deadline must be computed again
}

// New returns the membership of a peer that starts now and has no links.
func New(cfg Config, now time.Time, rng *rand.Rand) *Overlay {
	if cfg.SendOnly {
		cfg.Links = 1
		cfg.Serve = 0
	} else if cfg.Links < 1 || cfg.Serve < cfg.Links {
		panic("overlay: a peer wants one link or more, and serves at least as many")
	}
	o := &Overlay{cfg: cfg, rng: rng, spans: rand.New(rand.NewPCG(rng.Uint64(), rng.Uint64())), now: now, changed: true}
	o.started = now
	o.present = startMoment
	o.counts = newCounts()
	o.dialing = bucket{rate: dialsPerSecond, burst: dialsBurst}
	o.crowd = newCrowd()
	o.searchWait, o.shuffleWait = searchMin, shuffleMin
	o.set(pingTimer, o.between(0, pingEvery))
	o.set(searchTimer, 0)
	if cfg.SendOnly {
		return o
	}
	o.set(rootTimer, aloneFor+o.between(0, electWithin))
	o.set(rotateTimer, o.jitter(rotateEvery))
	return o
}

// Accepted names a connection that was accepted from remote. The far side speaks first.
func (o *Overlay) Accepted(now time.Time, remote netip.AddrPort) wire.Conn {
	o.begin(now)
	defer o.settle()
	return o.accept(remote).id
}

// Opened says that a Dial succeeded.
func (o *Overlay) Opened(now time.Time, id wire.Conn, remote netip.AddrPort) {
	o.begin(now)
	defer o.settle()
	if c := o.conn(id); c != nil && c.state == dialling {
		c.remote = plain(remote)
		o.greet(c)
	}
}

// Closed says that a Dial failed, or that a connection ended other than by Hangup.
func (o *Overlay) Closed(now time.Time, id wire.Conn, reason wire.Reason) {
	o.begin(now)
	defer o.settle()
	if c := o.conn(id); c != nil {
		o.finish(c, ending{reason: reason, silent: true})
	}
}

// Break ends a connection whose far side sent something that is not allowed, and tells it why.
func (o *Overlay) Break(now time.Time, id wire.Conn, reason wire.Reason) {
	o.begin(now)
	defer o.settle()
	if c := o.conn(id); c != nil {
		o.close(c, reason)
	}
}

// Slept ends all links. The shell calls it when this process did not run for so long that what waits in the sockets
// is too old to be read.
func (o *Overlay) Slept(now time.Time) {
	o.begin(now)
	defer o.settle()
	for _, c := range o.conns {
		if c.established() {
			o.close(c, wire.ReasonTimeout)
		}
	}
}

// Alive says that bytes arrived on a connection, and reports whether it is a link. Whatever the bytes say, the far
// side lives. The shell calls this for all that it reads.
func (o *Overlay) Alive(now time.Time, id wire.Conn) (linked bool) {
	c := o.conn(id)
	if c == nil {
		return false
	}
	c.heard = now
	return c.established()
}

// Receive takes a frame that came on a connection. It reports whether the protocol allows that frame there.
func (o *Overlay) Receive(now time.Time, id wire.Conn, f *wire.Frame) (ok bool) {
	c := o.conn(id)
	if c == nil {
		return false // it was on its way when we hung up
	}
	o.begin(now)
	defer o.settle()
	c.heard = o.now
	return o.receive(c, f)
}

// Leaving says that Leave comes soon. Neighbors learn it from our pings.
func (o *Overlay) Leaving() {
	o.stopping = true
	o.fleeting = o.now.Sub(o.started) < shortLivedUptime && !o.cfg.SendOnly && !planted.On(planted.TrustShortLived)
	o.changed = true
}

// Ask pings a neighbor now.
func (o *Overlay) Ask(now time.Time, id wire.Conn) {
	o.begin(now)
	if c := o.conn(id); c != nil && c.state == up {
		o.ping(c)
	}
}

// Forlorn reports whether there is no link, and nobody whom we could dial.
func (o *Overlay) Forlorn() bool {
	return o.degree() == 0 && !o.someoneLeft()
}

// Leave says goodbye to all neighbors. The effects of this call are the last that this peer performs.
func (o *Overlay) Leave(now time.Time) {
	o.begin(now)
	if o.leaving {
		return
	}
	o.leaving = true
	for _, c := range o.conns {
		o.close(c, wire.ReasonGoodbye)
	}
	if !o.cfg.SendOnly { // a sender is no candidate that others should drop
		o.effect(Effect{Action: Announce, Why: "goodbye"})
	}
}

// Advance lets time pass.
func (o *Overlay) Advance(now time.Time) {
	late := now.Sub(o.Deadline())
	o.begin(now)
	if o.leaving {
		return
	}
	defer o.settle()
	if late > lateAfter {
		o.late(late)
	}
	o.expire()
	o.ring()
}

// Effects returns what the shell must do since the last call. The slice is valid until the next call.
func (o *Overlay) Effects() []Effect { return o.effects.take() }

// Events returns what happened since the last call. The slice is valid until the next call.
func (o *Overlay) Events() []Event { return o.events.take() }

func (o *Overlay) effect(e Effect) { o.effects.add(e) }

// outbox is a list that is handed out and begun anew. It uses a second slice only while the first is lent out.
type outbox[T any] struct{ list, lent []T }

func (b *outbox[T]) add(v T) { b.list = append(b.list, v) }

func (b *outbox[T]) take() []T {
	clear(b.lent) // do not keep alive what it refers to
	if len(b.list) == 0 && cap(b.lent) > 0 {
		b.list = b.lent[:0]
		b.lent = nil
		return nil
	}
	if len(b.list) == 0 {
		return nil
	}
	b.list, b.lent = b.lent[:0], b.list
	return b.lent
}

// begin starts a call. Our time never goes back, even if the caller's clock does.
func (o *Overlay) begin(now time.Time) {
	if now.After(o.now) {
		o.now = now
		o.present = o.momentOf(now)
	}
	o.changed = true
}

// settle ends a call: it compares the links that we have with those that we want, and dials.
func (o *Overlay) settle() {
	if !o.leaving {
		o.fill()
		o.heal.check(o)
	}
}

// news asks for Trickle to be reset, since what we announce has changed. It does so once a second at most: a neighbor
// that invents roots must not make us announce more often.
func (o *Overlay) news() {
	if !o.now.Before(o.newsAfter) {
		o.newsAfter = o.now.Add(newsEvery)
		o.effect(Effect{Action: Inconsistent})
	}
}

const newsEvery = time.Second
