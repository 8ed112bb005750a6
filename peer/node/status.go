package node

import (
	"cmp"
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"time"

	"hearsay/peer/discovery"
	"hearsay/peer/internal/loop"
	"hearsay/peer/journal"
	"hearsay/peer/mesh"
	"hearsay/peer/node/internal/shell"
	"hearsay/peer/wire"
)

// Status is what a node knows of itself, in the form of GET /status.
type Status struct {
	ID        string          `json:"id"`                   // The peer's ID, new at each start
	Name      string          `json:"name"`                 // Its name
	Addr      string          `json:"addr"`                 // Its address for links
	Root      string          `json:"root"`                 // ID of the root that it follows. All peers of a whole mesh have the same
	Keys      []string        `json:"keys,omitempty"`       // Fingerprints of its keys
	UptimeMS  int64           `json:"uptime_ms"`            // Time since its start
	Ready     bool            `json:"ready"`                // What /readyz reports
	Seeking   bool            `json:"seeking"`              // It is looking for more links
	AloneMS   int64           `json:"alone_since_ms"`       // How long it has had no link; 0 while it has one
	Slots     SlotStatus      `json:"slots"`                // Its room for links
	Links     []LinkStatus    `json:"links"`                // One entry for each neighbor
	Known     []KnownStatus   `json:"known"`                // The peers that it could dial
	Messages  MessageStatus   `json:"messages"`             // Events, and the log
	Healed    HealStatus      `json:"healed"`               // Repairs of its links
	Faults    FaultStatus     `json:"faults"`               // Connections that ended, by reason, and limits that were reached
	Announce  AnnounceStatus  `json:"announcements"`        // Discovery by UDP
	Warnings  []Warning       `json:"warnings,omitempty"`   // Troubles that last, with the network or with the log. Absent if there are none
	PortMoved bool            `json:"port_moved,omitempty"` // TCP port 49152 was taken, so it has another
	Values    ValueStatus     `json:"values"`               // The kept values
	Transient TransientStatus `json:"transient"`            // Transient messages, which are counted only here
	Disk      *DiskStatus     `json:"disk,omitempty"`       // The data folder. Absent without one
	MQTT      *MQTTStatus     `json:"mqtt,omitempty"`       // The MQTT server. Absent without one
	Readers   *ReadersStatus  `json:"readers,omitempty"`    // Named readers and persistent MQTT sessions of the mesh, as measured after the previous call. Absent if there are none

	RootSinceMS int64       `json:"root_since_ms,omitempty"` // Time since the root last changed
	EndedLinks  []EndedLink `json:"ended_links,omitempty"`   // The last 16 links that ended, the oldest first. Absent until one has
}

// SlotStatus is a peer's load: Out of Links wanted, In of Serve offered.
type SlotStatus struct {
	Out   int `json:"out"`   // Outgoing links
	Links int `json:"links"` // Outgoing links that it wants
	In    int `json:"in"`    // Incoming links
	Serve int `json:"serve"` // Incoming links that it offers
}

// LinkStatus is one link to a neighbor.
type LinkStatus struct {
	ID      string `json:"id"`       // The neighbor's ID
	Name    string `json:"name"`     // Its name
	Addr    string `json:"addr"`     // Its address
	Dir     string `json:"dir"`      // out if this peer dialled, else in
	Eager   bool   `json:"eager"`    // The link carries messages, not only their sequence numbers
	RTTUS   int64  `json:"rtt_us"`   // Round-trip time
	SinceMS int64  `json:"since_ms"` // The link's age
}

// KnownStatus is a peer in the passive view.
type KnownStatus struct {
	ID   string `json:"id"`   // The peer's ID
	Name string `json:"name"` // Its name
	Addr string `json:"addr"` // Its address
}

// MessageStatus counts messages since the start.
type MessageStatus struct {
	State LogState `json:"state"` // complete if it has what its neighbors have, loading while it catches up, or alone

	Published  uint64 `json:"published"`  // Messages of this peer
	Delivered  uint64 `json:"delivered"`  // Messages of others that were published since it started. With --history, older ones too
	Duplicates uint64 `json:"duplicates"` // Copies received beyond the first
	History    uint64 `json:"history"`    // Older messages that it has backfilled
	Relayed    uint64 `json:"relayed"`    // Copies sent
	Missing    uint64 `json:"missing"`    // Messages since its start that it knows of, and that may still come
	Awaited    uint64 `json:"awaited"`    // Older messages that may still come. At least 1 while the state is loading, or a restarted peer looks for its neighbors
	Retained   uint64 `json:"retained"`   // Messages in its log
	Lost       uint64 `json:"lost"`       // Messages since its start that will not come
	Grafts     uint64 `json:"grafts"`     // Times that it requested messages which the tree did not bring
	Prunes     uint64 `json:"prunes"`     // Times that another link became its path to the root
	Unread     uint64 `json:"unread"`     // Messages that its slowest connected reader has yet to handle. Beyond the first thousand, those of other topics count too
	Gaps       uint64 `json:"gaps"`       // Times that one of its readers was told of a gap
	// Delays are how long the delivered ones took.
	Delays           journal.Delays    `json:"-"`
	RetainedBytes    int64             `json:"retained_bytes"`         // Size of its log, in memory or in the data folder
	RetainMS         int64             `json:"retain_ms,omitempty"`    // The log's limit of age
	RetainBytes      int64             `json:"retain_bytes,omitempty"` // The log's present limit of size
	OldestMS         int64             `json:"oldest_ms"`              // The age of its oldest message: how far back the log reaches
	ExpectedRetainMS int64             `json:"expected_retain_ms"`     // For how long it keeps a message at this traffic: retain_ms, or less if size cuts that short
	Dropped          map[string]uint64 `json:"dropped,omitempty"`      // Messages not delivered, by reason. gap: came too early, and comes again. expired: older than retention. late: came after readers had gone on. slow-reader: all that readers missed
}

// HealStatus tells of lost links that were replaced.
type HealStatus struct {
	Count  uint64 `json:"count"`   // Lost links that were replaced
	LastMS int64  `json:"last_ms"` // How long the last replacement took
}

// FaultStatus counts what went wrong, by reason.
type FaultStatus struct {
	Closed       map[wire.Reason]uint64 `json:"closed,omitempty"`  // Connections that this peer ended, by reason
	Ended        map[wire.Reason]uint64 `json:"ended,omitempty"`   // Connections that the other side ended, or that broke
	Refused      map[wire.Reason]uint64 `json:"refused,omitempty"` // Handshakes that this peer refused or referred, and connections that ended without HELLO
	Turned       map[wire.Reason]uint64 `json:"turned,omitempty"`  // Its own dials that were refused, referred or failed
	Limits       map[string]uint64      `json:"limits,omitempty"`  // How often each limit was reached
	EvictedAgain uint64                 `json:"evicted_again"`     // Links that ended to make room, within two minutes of the last such link to that neighbor
}

// AnnounceStatus counts datagrams.
type AnnounceStatus struct {
	Sent      uint64 `json:"sent"`      // Announcements sent
	Heard     uint64 `json:"heard"`     // Announcements received
	Bad       uint64 `json:"bad"`       // Datagrams that are not announcements of this protocol version
	OtherKey  uint64 `json:"other_key"` // Ignored announcements of peers with none of its keys
	Replayed  uint64 `json:"replayed"`  // Ignored replays
	Multicast string `json:"multicast"` // off, testing, works, or deaf if it does not receive its own announcements
}

// Status returns a copy of the node's state.
func (n *Node) Status(ctx context.Context) (Status, error) {
	return loop.Ask(ctx, n.shell.Loop, n.status)
}

func (n *Node) status(now time.Time) Status {
	n.sender.Publish() // so that a caller finds what it has just published
	if n.subs.StopSparing() {
		n.fillAll()
	}
	m := n.shell.Mesh.Status(now)
	s := StatusOf(&m, now)
	s.Addr = n.ownAddr().String()
	if since := n.company.since; !since.IsZero() {
		s.AloneMS = max(1, now.Sub(since).Milliseconds())
	}
	s.Announce = AnnounceStatus{Sent: n.selfTest.sent, Heard: n.selfTest.heard, Bad: n.selfTest.bad, Multicast: n.selfTest.word(n.udp != nil)}
	s.Announce.OtherKey, s.Announce.Replayed = n.strangers.otherKey.Load(), n.strangers.replayed.Load()
	s.Keys = n.cfg.Keys.Fingerprints()
	n.addFaults(&s.Faults)
	s.Faults.EvictedAgain = n.evidence.evictions.Repeated
	s.PortMoved = n.movedTo() != 0
	s.Warnings = n.warnings(now)
	n.changes.addTo(&s, now)
	addDisk(&s, n.folder.Status())
	n.shortfalls.addTo(&s, now)
	n.addRetention(&s, now)
	for _, r := range n.subs.All() {
		s.Messages.Unread = max(s.Messages.Unread, r.waiting())
	}
	s.Messages.Gaps = n.gaps
	s.Transient.Missed = n.transient.missed
	s.Messages.RetainMS = n.cfg.Retain.Milliseconds()
	s.Messages.RetainedBytes, s.Messages.RetainBytes = n.shell.Mesh.Log().Size()
	s.Warnings = append(s.Warnings, n.evidence.memory...)
	n.addReaders(&s, now)
	s.Messages.Dropped[reasonSlowReader] = n.unread // also 0: an alert sees a counter rise only if it was there before
	for _, add := range n.extensions {
		add(&s)
	}
	return s
}

// StatusOf is a peer's account of itself in the form of GET /status, as far as the core knows it. What only
// its shell knows is the caller's to add: Addr, Announce, and what the shell counts beside the core.
func StatusOf(m *mesh.Status, now time.Time) Status {
	s := Status{
		ID: string(m.Self.ID), Name: m.Self.Name, Root: string(m.Self.Root),
		UptimeMS: now.Sub(m.Started).Milliseconds(), Ready: m.Ready, Seeking: m.Seeking,
		Slots:     SlotStatus{m.Self.Slots.Out, m.Self.Slots.Links, m.Self.Slots.In, m.Self.Slots.Serve},
		Links:     make([]LinkStatus, 0, len(m.Links)),
		Known:     make([]KnownStatus, 0, len(m.Known)),
		Messages:  messageStatus(m),
		Healed:    HealStatus{m.Overlay.Healed, m.Overlay.HealedLast.Milliseconds()},
		Faults:    faultStatus(m),
		Values:    m.Values,
		Transient: transientStatus(&m.Transient),
	}
	for _, l := range m.Links {
		s.Links = append(s.Links, LinkStatus{
			ID: string(l.ID), Name: l.Name, Addr: l.Addr.String(), Dir: shell.Direction(l.Out), Eager: l.Eager,
			RTTUS: l.RTT.Microseconds(), SinceMS: now.Sub(l.Since).Milliseconds(),
		})
	}
	for _, k := range m.Known {
		s.Known = append(s.Known, KnownStatus{string(k.ID), k.Name, k.Addr.String()})
	}
	return s
}

// ownAddr is where others reach this peer, as far as it can tell: the listener's address, or if that
// is a wildcard the address its links use.
func (n *Node) ownAddr() netip.AddrPort {
	if !n.addr.Addr().IsUnspecified() {
		return n.addr
	}
	for _, id := range sortedKeys(n.conns) {
		if a, err := netip.ParseAddrPort(n.conns[id].net.LocalAddr().String()); err == nil {
			return netip.AddrPortFrom(a.Addr().Unmap(), n.addr.Port())
		}
	}
	return netip.AddrPortFrom(hostAddr(n.cfg.Interfaces), n.addr.Port())
}

func (s *selfTest) word(multicast bool) string {
	switch {
	case !multicast:
		return "off"
	case s.failed:
		return "deaf"
	case !s.until.IsZero():
		return "testing"
	default:
		return "works"
	}
}

func messageStatus(m *mesh.Status) MessageStatus {
	t := &m.Tree
	return MessageStatus{
		State:     LogState(m.State),
		Published: t.Published, Delivered: t.Delivered, Duplicates: t.Duplicates, History: t.History, Relayed: t.Relayed,
		Missing: t.Missing, Awaited: t.Awaited, Retained: t.Retained, RetainedBytes: int64(t.RetainedBytes), Lost: t.Lost, Dropped: t.Dropped,
		Grafts: t.Grafts, Prunes: t.Prunes, Delays: t.Delays,
	}
}

// addFaults adds to what the core counted what the shell did.
func (n *Node) addFaults(f *FaultStatus) {
	for reason, count := range n.rejected {
		f.Closed[reason] += count
	}
	n.addServiceLimits(f.Limits)
	if n.checkups.declined > 0 {
		f.Limits["checkups"] = n.checkups.declined
	}
	if n.joinFull > 0 {
		f.Limits["join"] = n.joinFull
	}
	if m, ok := n.udp.(*discovery.Multicast); ok && m.Stats().Dropped > 0 {
		f.Limits["datagrams"] = m.Stats().Dropped
	}
}

// faultStatus collects what was counted, by reason, and how often each bound was met, by its name. The
// maps are copies.
func faultStatus(m *mesh.Status) FaultStatus {
	f := FaultStatus{
		Closed: m.Overlay.ClosedOurs, Ended: m.Overlay.ClosedTheirs,
		Refused: m.Overlay.Refused, Turned: m.Overlay.Turned, Limits: map[string]uint64{},
	}
	for _, counts := range []map[string]uint64{m.Overlay.Limits, m.Tree.Limits} {
		for name, count := range counts {
			if count > 0 {
				f.Limits[name] += count
			}
		}
	}
	for name, count := range m.Transient.Limits {
		if count > 0 {
			f.Limits["transient-"+name] = count
		}
	}
	return f
}

func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K {
	return slices.Sorted(maps.Keys(m))
}

// hostAddr is an address of this machine that others may reach: of the named interfaces, or else of
// any that is up; loopback only if there is nothing else.
func hostAddr(names []string) netip.Addr {
	best := netip.IPv6Unspecified()
	interfaces, err := net.Interfaces()
	if err != nil {
		return best
	}
	for _, i := range interfaces {
		if i.Flags&net.FlagUp == 0 || len(names) > 0 && !slices.Contains(names, i.Name) {
			continue
		}
		addrs, err := i.Addrs()
		if err != nil {
			continue
		}
		for _, a := range addrs {
			p, err := netip.ParsePrefix(a.String())
			if err != nil || !p.Addr().Is4() {
				continue
			}
			if !p.Addr().IsLoopback() {
				return p.Addr()
			}
			best = p.Addr()
		}
	}
	return best
}
