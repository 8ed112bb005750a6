package doctor

import (
	"cmp"
	"net/netip"
	"slices"
	"sort"
	"strings"
	"time"

	"hearsay/internal/core/wire"
)

const (
	// evidenceFor is how long an observation remains valid. A peer without links repeats its dials every three seconds, and its
	// announcements and DNS lookups every ten seconds.
	evidenceFor = 30 * time.Second
	// maxDials is how many failed dials are remembered. At the limit, the oldest is dropped.
	maxDials = 32
)

// NoLink is the prefix of the warning in which a running peer explains why it has no link.
const NoLink = "this peer has no link: "

// StartAPeer is the remedy for a short-lived peer that finds no other. It cannot be the first peer of a mesh.
const StartAPeer = "start a peer with `hearsay run`; if one is running, name it with --join, or run `hearsay doctor`"

// Setting describes how a running peer discovers other peers.
type Setting struct {
	Keyed      bool
	Join       bool
	GroupPort  uint16   // 0 without multicast
	Interfaces []string // the interfaces on which the peer has joined the multicast group
	Deaf       bool     // the peer does not receive its own announcements
	Offline    bool     // only loopback can carry the multicast group, and the user did not choose that
	MovedTo    uint16   // the peer's TCP port, if it had to use another one because the default port was taken
}

// Solitude collects a peer's failed contacts with other peers, in order to explain why it has no link. The zero value is ready
// to use.
type Solitude struct {
	dials     []seen[Dial] // the oldest first
	strangers map[wire.Reason]seen[Stranger]
	lookup    string // the error of the last DNS lookup of the join list
}

type seen[T any] struct {
	what T
	at   time.Time
}

func (s seen[T]) fresh(now time.Time) bool { return now.Sub(s.at) < evidenceFor }

// Dialled records the result of a dial.
func (s *Solitude) Dialled(now time.Time, d Dial) {
	s.dials = slices.DeleteFunc(s.dials, func(old seen[Dial]) bool { return old.what.Addr == d.Addr })
	switch d.Reason {
	case "", wire.ReasonSelf, wire.ReasonProbed, wire.ReasonDuplicate, wire.ReasonGoodbye:
		return // the network path to that peer works
	}
	if len(s.dials) == maxDials {
		s.dials = slices.Delete(s.dials, 0, 1)
	}
	s.dials = append(s.dials, seen[Dial]{d, now})
}

// Heard records the announcement of a peer with an incompatible key or protocol version.
func (s *Solitude) Heard(now time.Time, stranger Stranger) {
	if s.strangers == nil {
		s.strangers = map[wire.Reason]seen[Stranger]{}
	}
	s.strangers[stranger.Reason] = seen[Stranger]{stranger, now}
}

// Resolved records the result of a DNS lookup of the join list.
func (s *Solitude) Resolved(err error) {
	s.lookup = ""
	if err != nil {
		s.lookup = strings.ReplaceAll(err.Error(), "\n", "; ")
	}
}

// Explain returns one finding for each cause that was observed. If there was no sign of any other peer, the cause is
// NobodyHeard.
func (s *Solitude) Explain(now time.Time, set Setting) []Finding {
	var found []Finding
	add := func(f Finding) {
		if !slices.ContainsFunc(found, func(other Finding) bool { return other.Cause == f.Cause }) {
			found = append(found, f)
		}
	}
	if set.Offline {
		add(warning(NoNetwork, "no other peer found: this machine has no network. No interface but loopback has a carrier and an address for the group").withRemedy(
			"connect it, and this peer finds the others automatically; peers on this machine need no network; " +
				"if it is connected, give it an address that is not link-local IPv6"))
	}
	for _, d := range s.freshDials(now) {
		add(d.explain(set.Keyed))
	}
	if s.lookup != "" {
		add(unresolved(s.lookup))
	}
	for _, reason := range []wire.Reason{wire.ReasonKey, wire.ReasonVersion} {
		if stranger, ok := s.strangers[reason]; ok && stranger.fresh(now) {
			add(stranger.what.explain(set.Keyed))
		}
	}
	if len(found) == 0 {
		add(set.noPeerFinding())
	}
	if set.MovedTo != 0 {
		moved := Moved(set.MovedTo)
		moved.Text += ", which matters only to a firewall or another peer's --join"
		add(moved)
	}
	return found
}

// freshDials returns the recent failed dials. They are sorted by address, so that each cause is always explained with the same
// dial.
func (s *Solitude) freshDials(now time.Time) (dials []Dial) {
	for _, d := range s.dials {
		if d.fresh(now) && !s.guessed(d.what) {
			dials = append(dials, d.what)
		}
	}
	sort.Slice(dials, func(i, j int) bool { return dials[i].Addr.Compare(dials[j].Addr) < 0 })
	return dials
}

// guessed reports whether d was a refused dial to a port that we only guessed. If a host in --join has no peer on the
// default port, the following ports are tried too. Those failures are not worth reporting.
func (s *Solitude) guessed(d Dial) bool {
	first := netip.AddrPortFrom(d.Addr.Addr(), wire.MinPort)
	return d.By == ByJoin && d.Reason == wire.ReasonRefused && d.Addr != first &&
		slices.ContainsFunc(s.dials, func(other seen[Dial]) bool { return other.what.Addr == first })
}

// noPeerFinding returns the finding for a peer that has seen no sign of any other peer.
func (set *Setting) noPeerFinding() Finding {
	where := cmp.Or(list(set.Interfaces), "this network")
	switch {
	case set.GroupPort == 0 && set.Join:
		return warning(NobodyHeard, "no other peer found: --join leads to no other peer, and none has dialled this one").withRemedy(
			"nothing, if this is the first peer; otherwise name another one in --join")
	case set.GroupPort == 0:
		return warning(NobodyHeard, "no other peer found: without multicast, others must have this one in their --join").withRemedy(
			"nothing, if this is the first peer; otherwise run `hearsay doctor` where the others are")
	case set.Deaf:
		return problem(MulticastDeaf, "no other peer found on %s: this peer does not even hear its own announcements", where).withRemedy(
			"open UDP port %d in this machine's firewall, or name peers with --join; --interface lo serves peers on one machine", set.GroupPort)
	}
	return warning(NobodyHeard, "no other peer found on %s: is this the only one, or is UDP port %d blocked? No other announcement has arrived", where, set.GroupPort).withRemedy(
		"nothing, if this is the first peer; otherwise run `hearsay doctor`, or name a peer with --join")
}
