package node

import (
	"bufio"
	"context"
	"net/netip"
	"slices"
	"time"

	"hearsay/peer/internal/doctor"
	"hearsay/peer/overlay"
	"hearsay/peer/wire"
)

// maxCheckups is how many dial-backs for `peer doctor` run at one time: "checkups". One more is told that the peer is busy.
const maxCheckups = 8

// checkup is a question of `peer doctor`. Package doctor describes the exchange, in which the core has no part beyond its HELLO.
type checkup struct {
	caller  wire.ID
	purpose wire.Purpose
	port    uint16
}

// checkups is what a node keeps for the doctor.
type checkups struct {
	heard    []wire.ID // the last maxCheckups doctors whose announcements came
	running  int       // dial-backs
	declined uint64    // at maxCheckups
}

// noteCaller notes the announcement of a doctor, which will ask whether it came.
func (n *Node) noteCaller(a *wire.Announcement) {
	c := &n.checkups
	if a.Name != doctor.Caller || slices.Contains(c.heard, a.ID) {
		return
	}
	if len(c.heard) == maxCheckups {
		c.heard = slices.Delete(c.heard, 0, 1)
	}
	c.heard = append(c.heard, a.ID)
}

func (n *Node) noteCheckup(e *overlay.Event) {
	if c := n.conns[e.Conn]; c != nil {
		c.checkup = &checkup{e.Peer, e.Purpose, e.Addr.Port()}
	}
}

// finish hangs up a connection that the core is done with, after the answer if it is the doctor's.
func (n *Node) finish(id wire.Conn) {
	c := n.conns[id]
	switch {
	case c == nil || c.checkup == nil:
		n.hangup(id)
	case c.checkup.purpose == wire.PurposeVerify:
		// Only the address that the question came from is dialled, as in the core's own dial-back.
		n.reply(id, c.checkup.caller, netip.AddrPortFrom(remoteOf(c.net).Addr(), c.checkup.port))
	default:
		n.send(id, doctor.Padding())
		n.hangup(id)
	}
}

// reply dials the doctor back, tells it the result, and hangs up.
func (n *Node) reply(id wire.Conn, caller wire.ID, back netip.AddrPort) {
	status := n.shell.Mesh.Status(n.shell.Now())
	r := doctor.Reply{Dialled: back, Reason: wire.ReasonBusy, Heard: slices.Contains(n.checkups.heard, caller)}
	for _, l := range status.Links {
		r.Neighbors = append(r.Neighbors, wire.Candidate{ID: l.ID, Name: l.Name, Addr: l.Addr})
	}
	send := func() {
		r.Time = time.Now()
		n.send(id, r.Append(nil))
		n.hangup(id)
	}
	if n.checkups.running == maxCheckups {
		n.checkups.declined++
		send()
		return
	}
	n.checkups.running++
	self := status.Self
	hello := wire.Hello{Version: wire.Version, ID: self.ID, Name: self.Name, Port: self.Port, Slots: self.Slots, Purpose: wire.PurposeProbe}
	n.shell.Go(func() {
		r.Answered, r.Reason = n.dialBack(back, hello)
		n.shell.Tell(func(time.Time) {
			n.checkups.running--
			send()
		})
	})
}

// dialBack says hello at addr. It returns who answered, or why TCP did not connect.
func (n *Node) dialBack(addr netip.AddrPort, hello wire.Hello) (wire.ID, wire.Reason) {
	ctx, cancel := context.WithTimeout(n.dials, doctor.DialBackFor)
	defer cancel()
	raw, err := n.network.Dial(ctx, addr)
	if err != nil {
		return "", dialReason(err)
	}
	context.AfterFunc(ctx, func() { _ = raw.Close() })
	c := n.cfg.Keys.Client(raw)
	if _, err := c.Write(wire.AppendHello(nil, hello)); err != nil {
		return "", ""
	}
	line, _ := bufio.NewReaderSize(c, wire.MaxLine).ReadSlice('\n') // a part of a line is no frame
	var f wire.Frame
	if used, _ := wire.Decode(line, &f); used == 0 || f.Verb != wire.VerbHello {
		return "", ""
	}
	return f.Control.(*wire.Hello).ID, ""
}

// Check returns the error that Start would return for a field, as far as that is known without opening a socket.
func (c *Config) Check() error {
	_, err := c.withDefaults()
	return err
}
