package node

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"hearsay/peer/discovery"
	"hearsay/peer/internal/doctor"
	"hearsay/peer/node/internal/shell"
	"hearsay/peer/overlay"
	"hearsay/peer/wire"
)

// Warning is a trouble between a node and its mesh that lasts: why it has no link, that its links come and go, or that
// its neighbors cannot dial it. Or it is one of its log: the disk fails or was damaged, or size cuts the retention short.
type Warning struct {
	Cause  string `json:"cause"`  // A stable word: one of the doctor's, or disk-failing, disk-damaged, memory-short, too-few-copies, mqtt-file or retention-short
	Text   string `json:"text"`   // What the peer has seen
	Remedy string `json:"remedy"` // What to do
}

// Flapping reports whether the node's links come and go.
func (s *Status) Flapping() bool {
	return slices.ContainsFunc(s.Warnings, func(w Warning) bool { return w.Cause == string(doctor.Flapping) })
}

// evidence is what the warnings are made of. It is the loop's, except for otherKey.
type evidence struct {
	solitude  doctor.Solitude
	flaps     doctor.Flaps
	details   map[wire.Conn]string // why connections failed in this turn
	otherKey  atomic.Pointer[heardStranger]
	flapLines shell.Ration // of the log
	reach     reach
	evictions evictions
	retention retentionWatch
	memory    []Warning
}

type heardStranger struct {
	doctor.Stranger
	at time.Time
}

// noteEvents learns from the handshakes of a turn. It comes before their effects, while their connections are still known.
func (n *Node) noteEvents(events []overlay.Event) {
	for i := range events {
		switch e := &events[i]; {
		case e.Kind == overlay.Dialled && e.Outcome != "cancelled" && e.Purpose != wire.PurposeVerify:
			detail := n.evidence.details[e.Conn]
			d := doctor.Dial{Name: e.Name, Addr: e.Addr, By: e.By, Reason: doctor.Refine(e.Reason, detail), Detail: detail}
			n.evidence.solitude.Dialled(time.Now(), d)
		case e.Kind == overlay.Accepted && e.Outcome == "probed" && e.Name == doctor.Caller:
			n.noteCheckup(e)
		}
	}
	clear(n.evidence.details)
	n.noteCalls(events)
}

// noteDialError keeps what the system said of a dial, for the event that follows.
func (n *Node) noteDialError(id wire.Conn, err error) {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		n.noteDetail(id, errno)
	}
}

func (n *Node) noteDetail(id wire.Conn, err error) {
	if n.evidence.details == nil {
		n.evidence.details = map[wire.Conn]string{}
	}
	n.evidence.details[id] = err.Error()
}

// noteOtherKey notes the announcement of a peer that has none of our keys. Any goroutine may call it.
func (n *Node) noteOtherKey(from netip.AddrPort, a *wire.Announcement) {
	if a.Slots == (wire.Slots{}) {
		return // a sender or a doctor, which could give no link
	}
	stranger := doctor.Stranger{Name: a.Name, Addr: netip.AddrPortFrom(from.Addr(), a.Port), Reason: wire.ReasonKey}
	n.evidence.otherKey.Store(&heardStranger{stranger, time.Now()})
}

// noteOtherVersion notes an announcement of another protocol version.
func (n *Node) noteOtherVersion(from netip.AddrPort, err *wire.Error) {
	n.evidence.solitude.Heard(time.Now(), doctor.Stranger{Addr: from, Reason: err.Reason, Detail: err.Detail})
}

// noteLoss notes the end of a link, and warns if links come and go.
func (n *Node) noteLoss(e *overlay.Effect) {
	if !doctor.Broke(e.Reason) {
		return
	}
	now := n.shell.Now()
	tree := n.shell.Mesh.Status(now).Tree
	n.evidence.flaps.Lost(doctor.Loss{
		Peer: e.Link.ID, Name: e.Link.Name, Addr: e.Link.Addr, Reason: e.Reason, Up: e.Link.Since, Down: now,
		Missing: tree.Missing + tree.Awaited, Received: tree.Delivered + tree.History,
	})
	f, flapping := n.evidence.flaps.Explain(now)
	if !flapping {
		return
	}
	if due, _ := n.evidence.flapLines.Take(now, 1); due {
		n.logFinding(f)
	}
}

func (n *Node) logFinding(f doctor.Finding) {
	n.shell.Log.Warn(f.Text, "cause", string(f.Cause), "remedy", f.Remedy)
}

// sightings says what this peer has seen of others with which it has no link.
func (n *Node) sightings() []doctor.Finding {
	if heard := n.evidence.otherKey.Swap(nil); heard != nil {
		n.evidence.solitude.Heard(heard.at, heard.Stranger)
	}
	return n.evidence.solitude.Explain(time.Now(), n.setting())
}

// whyAlone says what this peer has seen that keeps it from a link.
func (n *Node) whyAlone() []doctor.Finding {
	found := n.sightings()
	for i := range found {
		if f := &found[i]; !strings.HasPrefix(f.Text, "no other peer found") {
			f.Text = doctor.NoLink + f.Text
		}
	}
	return found
}

func (n *Node) setting() doctor.Setting {
	set := doctor.Setting{Keyed: n.cfg.Keys != nil, Join: len(n.cfg.Join) > 0, Interfaces: n.cfg.Interfaces, Deaf: n.selfTest.failed}
	if n.udp != nil {
		set.GroupPort = n.cfg.Group.Port()
	}
	if m, ok := n.udp.(*discovery.Multicast); ok {
		joined := m.Joined()
		set.Interfaces = nil
		for _, i := range joined {
			set.Interfaces = append(set.Interfaces, i.Name)
		}
		// Unless it is told to, a peer joins on loopback only for want of a network.
		onLoopback := slices.ContainsFunc(joined, func(i discovery.Interface) bool { return i.Addr.IsLoopback() })
		set.Offline = len(n.cfg.Interfaces) == 0 && !n.boundHost().IsLoopback() && (onLoopback || len(joined) == 0)
	}
	set.MovedTo = n.movedTo()
	return set
}

// movedTo is the TCP port of a peer that wanted the first one, which was taken. Otherwise it is 0.
func (n *Node) movedTo() uint16 {
	_, port, _ := net.SplitHostPort(n.cfg.Listen) // Start has checked it
	if port == "0" && n.addr.Port() != wire.MinPort && !n.cfg.SendOnly && !n.cfg.ShortLived {
		return n.addr.Port()
	}
	return 0
}

// warnings are those of the status. To be the only peer is none.
func (n *Node) warnings(now time.Time) (all []Warning) {
	var found []doctor.Finding
	if f, flapping := n.evidence.flaps.Explain(now); flapping {
		found = append(found, f)
	}
	if f, evicting := n.evidence.evictions.Explain(now); evicting {
		found = append(found, f)
	}
	if since := n.company.since; !since.IsZero() && now.Sub(since) >= sayAloneAfter {
		found = append(found, n.whyAlone()...)
	}
	if f, guest := n.whyGuest(now); guest {
		found = append(found, f)
	}
	for _, f := range found {
		if f.Level == doctor.Problem {
			all = append(all, Warning{Cause: string(f.Cause), Text: f.Text, Remedy: f.Remedy})
		}
	}
	return all
}
