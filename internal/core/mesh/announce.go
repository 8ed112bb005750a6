package mesh

import (
	"math/rand/v2"
	"net/netip"
	"time"

	"hearsay/internal/core/member/trickle"
	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// The pacing of announcements. The root's own beacon, which the overlay asks for every two seconds,
// is what keeps a resting mesh findable; everybody else is quiet while that says the same.
const (
	// imin is short enough that six containers started together know each other well within a second,
	// and long enough that a hundred of them do not answer one another in one millisecond. An honest
	// guess, then measured.
	imin = 100 * time.Millisecond
	// imax is the longest silence of a peer at rest.
	imax = time.Minute
	// redundancy is RFC 6206's k: one consistent announcement heard is enough to keep quiet.
	redundancy = 1
	// seekMax is the longest silence of a peer that lacks links.
	seekMax = 10 * time.Second
)

// announcer decides when to announce: by Trickle with suppression at rest, and without suppression
// while links are lacking, since nobody else can say that for us.
type announcer struct {
	rest, seek trickle.Timer
	seeking    bool
	first      bool // nothing was said yet
	changed    bool // since the last announcement
	news       news
	rng        *rand.Rand
	sample     func(wire.Context, wire.TraceID) bool
}

func newAnnouncer(now time.Time, rng *rand.Rand, sample func(wire.Context, wire.TraceID) bool) announcer {
	return announcer{
		rest:   *trickle.New(trickle.Config{Imin: imin, Imax: imax, K: redundancy}, now, rng),
		seek:   *trickle.New(trickle.Config{Imin: imin, Imax: seekMax}, now, rng),
		first:  true,
		rng:    rng,
		sample: sample,
	}
}

func (a *announcer) reset(now time.Time) {
	a.changed = true
	a.rest.Reset(now)
	a.seek.Reset(now)
}

// consistent notes an announcement that said what we would say as well.
func (a *announcer) consistent() { a.rest.Consistent() }

func (a *announcer) deadline() time.Time {
	// The first word is said at once: waiting for a random part of Imin would only delay the joining.
	if a.first {
		return time.Unix(0, 1)
	}
	if a.seeking {
		return a.seek.Deadline()
	}
	return a.rest.Deadline()
}

// advance returns why to announce now, or nothing. Crowded means that so many peers announce themselves that we cannot
// listen to all of them: then nobody needs to hear from us what all others say.
func (a *announcer) advance(now time.Time, seeking, crowded bool) (why string) {
	a.seeking = seeking
	rest, seek := a.rest.Advance(now) && !crowded, a.seek.Advance(now)
	if planted.On(planted.NeverQuiet) && rest {
		a.reset(now)
	}
	switch {
	case a.first:
		why = "start"
	case seeking && seek:
		why = "seeking"
	case !seeking && rest && a.changed:
		why = "change"
	case !seeking && rest:
		why = "trickle"
	}
	return why
}

// say makes one announcement. If it is news, it begins a trace that its receivers go on with. A repetition has no span,
// and a receiver that learns from it begins the trace itself.
func (m *Mesh) say(now time.Time, why string, to netip.AddrPort) {
	a := m.overlay.Announcement()
	a.Leaving = why == "goodbye"
	ctx := wire.NewContext(m.announce.rng, false)
	if m.cfg.Sample != nil && m.announce.news.note(a, to) {
		ctx.Sampled = m.cfg.Sample(wire.Context{}, ctx.Trace)
	}
	if ctx.Sampled {
		a.Context = ctx
	}
	if !to.IsValid() {
		m.announce.first, m.announce.changed = false, false
	}
	m.out.Datagrams = append(m.out.Datagrams, Datagram{Data: wire.AppendAnnouncement(nil, a), To: to})
	m.out.Announced = append(m.out.Announced, Announced{At: now, Why: why, Context: a.Context, To: to})
}
