package discovery

import (
	"net"
	"slices"
	"sort"
	"sync/atomic"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/tick"
)

const (
	// deafAfter is how long our own announcement may take to come back. The kernel hands it over
	// within microseconds; what takes time is our being scheduled.
	deafAfter = time.Second
	// deafMax is the longest time between two attempts to mend an interface that stays deaf.
	deafMax = time.Minute
)

// member is the group joined on one interface. Only the watcher makes and ends them; the fields below
// the line are for everyone.
type member struct {
	place
	patience time.Duration // how long an announcement may stay unheard before we join again

	// ---
	awaited atomic.Int64 // when the oldest announcement not heard since was sent, by Multicast.uptime; or 0
	hears   atomic.Bool  // the last one that could be, was heard
	mute    atomic.Bool  // the last one could not be sent
}

// watcher is what the goroutine that watches the interfaces remembers between two looks.
type watcher struct {
	failed  map[string]string  // interfaces of the last look that could not be joined, and why
	surplus int                // interfaces beyond maxJoined at the last look
	offline bool               // at the last look, loopback stood in for the network
	holders map[int]packetConn // sockets that hold one membership, by the index of its interface
	broken  bool               // the last look failed
	mended  time.Duration      // when others were last told because an interface was deaf
}

// Joined returns the interfaces on which the group is joined now, by index.
func (m *Multicast) Joined() []Interface {
	members := m.joined()
	out := make([]Interface, len(members))
	for i, p := range members {
		out[i] = Interface{Name: p.Name, Index: p.Index, Addr: p.addrs[0], Hears: p.hears.Load()}
	}
	sort.Slice(out, func(i, j int) bool { return out[i].Index < out[j].Index })
	return out
}

// joined returns the members, the most promising first.
func (m *Multicast) joined() []*member { return *m.members.Load() }

func (m *Multicast) watchInterfaces() {
	for {
		select {
		case <-m.closing:
			return
		case <-time.After(tick.Next(m.rescan)):
		case <-m.look:
		}
		if m.watch() {
			select {
			case m.changes <- struct{}{}:
			default: // one is waiting to be told
			}
		}
	}
}

// lookNow asks for a look at the interfaces because one did not do what it should.
func (m *Multicast) lookNow() {
	select {
	case m.look <- struct{}{}:
	default: // already asked
	}
}

// watch compares the interfaces with those joined, leaves what has gone and joins what is new. It
// reports whether others should hear from us again.
func (m *Multicast) watch() (tell bool) {
	found, err := m.survey()
	if err != nil {
		// Rather keep what we have than leave everything because the kernel was short of memory.
		return false
	}
	position := make(map[int]int, len(found))
	for i, p := range found {
		position[p.Index] = i
	}
	now := m.uptime()
	rejoin := m.rejoin.Swap(false)
	tell = rejoin
	failed := make(map[string]string)
	next := make([]*member, 0, len(found))
	for _, p := range m.joined() {
		i := slices.IndexFunc(found, func(q place) bool { return p.same(&q) })
		if i >= 0 {
			found = slices.Delete(found, i, i+1)
			if p.deaf(now) {
				tell = m.mend(p, now) || tell
				p = m.tryJoin(p.place, min(2*p.patience, deafMax), failed)
			} else if rejoin {
				p = m.renew(p, failed)
			} else if p.hears.Load() {
				p.patience = deafAfter
			}
			if p != nil {
				next = append(next, p)
			}
			continue
		}
		m.leave(p.Interface)
		m.log.Info("multicast left", "interface", p.Name, "index", p.Index, "addr", p.addrs[0])
		tell = true
	}
	for _, q := range found {
		if p := m.tryJoin(q, deafAfter, failed); p != nil {
			m.log.Info("multicast joined", "interface", p.Name, "index", p.Index, "addr", p.addrs[0], "group", m.group)
			next = append(next, p)
			tell = true
		}
	}
	m.watcher.failed = failed
	slices.SortFunc(next, func(a, b *member) int { return position[a.Index] - position[b.Index] })
	m.members.Store(&next)
	return tell
}

// survey lists the interfaces that should be joined now, and logs what keeps it from that.
func (m *Multicast) survey() ([]place, error) {
	found, err := m.choice.places()
	if err != nil {
		m.counters.errors.Add(1)
		if !m.watcher.broken {
			m.log.Warn("network interfaces cannot be listed; keeping those joined", "error", err)
		}
		m.watcher.broken = true
		return nil, err
	}
	m.watcher.broken = false
	surplus := max(0, len(found)-maxJoined)
	if surplus > m.watcher.surplus {
		m.log.Warn("too many network interfaces; name those to use", "used", maxJoined, "left", surplus)
	}
	m.watcher.surplus = surplus
	offline := len(m.choice.names) == 0 && !m.choice.source.IsLoopback() && slices.ContainsFunc(found, place.isLoopback)
	if offline && !m.watcher.offline {
		m.log.Warn("no network that can multicast is connected; until one is, announcements reach only the peers of this machine", "cause", string(doctor.NoNetwork))
	}
	m.watcher.offline = offline
	return found[:len(found)-surplus], nil
}

// mend leaves the group on an interface that does not hear us, to join it again. An interface may go
// and come back between two looks, and look no different, but its membership went with it.
//
// It reports whether others should be told: when there was something to lose, and once a minute at
// most. A whole network that is too busy to hear itself would otherwise announce ever more.
func (m *Multicast) mend(p *member, now time.Duration) (tell bool) {
	m.leave(p.Interface)
	if !p.hears.Load() {
		return false
	}
	m.log.Info("multicast is no longer received; joining again", "interface", p.Name, "index", p.Index)
	if m.watcher.mended != 0 && now-m.watcher.mended < deafMax {
		return false
	}
	m.watcher.mended = now
	return true
}

// tryJoin joins, or notes in failed why it could not; the next look tries again.
func (m *Multicast) tryJoin(p place, patience time.Duration, failed map[string]string) *member {
	err := m.join(p.Interface)
	if err == nil {
		m.counters.joins.Add(1)
		return &member{place: p, patience: patience}
	}
	m.counters.errors.Add(1)
	failed[p.Name] = err.Error()
	if m.watcher.failed[p.Name] != err.Error() {
		m.log.Warn("multicast cannot be joined", "interface", p.Name, "index", p.Index, "error", err)
	}
	return nil
}

func (m *Multicast) groupAddr() *net.UDPAddr { return net.UDPAddrFromAddrPort(m.group) }

// uptime is a clock that nobody sets. It is never zero.
func (m *Multicast) uptime() time.Duration { return time.Since(m.opened) + 1 }

// sentAt notes that an announcement is on its way, and should come back.
func (p *member) sentAt(now time.Duration) { p.awaited.CompareAndSwap(0, int64(now)) }

// unsent takes sentAt back: what was not sent will not be heard.
func (p *member) unsent(now time.Duration) { p.awaited.CompareAndSwap(int64(now), 0) }

// heard notes that our own announcement came back.
func (p *member) heard() {
	p.awaited.Store(0)
	p.hears.Store(true)
}

func (p *member) deaf(now time.Duration) bool {
	since := time.Duration(p.awaited.Load())
	return since != 0 && now-since > p.patience
}
