package node

import (
	"errors"
	"net/netip"
	"time"

	"hearsay/peer/discovery"
	"hearsay/peer/internal/doctor"
	"hearsay/peer/wire"
)

// selfTestFor is how long a peer waits to hear its own first announcements.
const selfTestFor = 3 * time.Second

// selfTest checks that multicast works here at all: a peer hears itself.
type selfTest struct {
	until  time.Time // zero: decided
	failed bool
	sent   uint64
	heard  uint64
	bad    uint64 // datagrams that are no announcement
}

func (s *selfTest) begin(now time.Time, multicast bool) {
	if multicast {
		s.until = now.Add(selfTestFor)
	}
}

// sendDatagram sends an announcement.
func (n *Node) sendDatagram(data []byte, to netip.AddrPort) {
	if n.udp == nil {
		return
	}
	n.selfTest.sent++
	data = n.cfg.Keys.Sign(time.Now(), data)
	var err error
	if to.IsValid() {
		err = n.udp.SendTo(data, to)
	} else {
		err = n.udp.Send(data)
	}
	if err != nil {
		n.shell.Warn("announcement not sent; will go on trying", "err", err)
	}
	if s := &n.selfTest; !s.until.IsZero() && time.Now().After(s.until) {
		s.until, s.failed = time.Time{}, true
		remedy := "name peers with --join"
		if len(n.cfg.Join) > 0 {
			remedy = "relying on --join"
		}
		n.shell.Log.Warn("multicast does not work here: this peer did not hear its own announcement; "+remedy,
			"cause", string(doctor.MulticastDeaf), "group", n.cfg.Group.String())
	}
}

// hear takes datagrams from the network to the core.
func (n *Node) hear() {
	for {
		var d discovery.Datagram
		var open bool
		select {
		case d, open = <-n.udp.Receive():
			if !open {
				return
			}
		case <-n.udp.Changes():
			if !n.shell.Tell(n.shell.Mesh.Reannounce) {
				return
			}
			continue
		}
		line, err := n.cfg.Keys.Verify(time.Now(), d.Data)
		if err != nil {
			n.heardStranger(d.From, line, err)
			continue
		}
		a, err := wire.ParseAnnouncement(line)
		ok := n.shell.Tell(func(now time.Time) {
			switch {
			case err != nil:
				n.selfTest.bad++
				n.shell.Log.Debug("not an announcement", "from", d.From.String(), "err", err)
				n.otherVersion(d.From, err)
				return
			case a.ID == n.shell.ID:
				if s := &n.selfTest; !s.until.IsZero() || s.failed {
					s.until, s.failed = time.Time{}, false
					n.shell.Log.Debug("multicast works: heard our own announcement")
				}
				// The core hears it too: it counts a stranger who claims our ID.
			}
			n.selfTest.heard++
			n.noteCaller(&a)
			n.shell.Mesh.Heard(now, d.From, &a)
		})
		if !ok {
			return
		}
	}
}

const otherVersionText = "a peer here speaks another version of the protocol; messages do not pass between it and this one"

// otherVersion logs that a peer speaks another version of the protocol.
func (n *Node) otherVersion(from netip.AddrPort, err error) {
	if e, ok := errors.AsType[*wire.Error](err); ok && e.Reason == wire.ReasonVersion {
		n.noteOtherVersion(from, e)
		n.shell.Warn(otherVersionText, "cause", string(doctor.OtherVersion), "addr", from.Addr().String(), "err", err)
	}
}
