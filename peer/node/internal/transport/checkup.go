package transport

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

// MaxCheckups is how many dial-backs for `peer doctor` run at one time: "checkups". One more is told that the peer is busy.
const MaxCheckups = 8

// checkup is a question of `peer doctor`. Package doctor describes the exchange, in which the core has no part beyond its HELLO.
type checkup struct {
	caller  wire.ID      // the doctor's ID
	purpose wire.Purpose // PurposeVerify asks for a dial back
	port    uint16       // where the doctor listens for that
}

// checkups counts the dial-backs for doctors.
type checkups struct {
	running  int    // how many are running
	declined uint64 // how many were declined at MaxCheckups
}

// NoteCheckups marks the connections of doctors. It comes before the effects of these events, which hang them up.
func (l *Links) NoteCheckups(events []overlay.Event) {
	for i := range events {
		e := &events[i]
		if e.Kind != overlay.Accepted || e.Outcome != "probed" || e.Name != doctor.Caller {
			continue
		}
		if c := l.conns[e.Conn]; c != nil {
			c.checkup = &checkup{e.Peer, e.Purpose, e.Addr.Port()}
		}
	}
}

// finish hangs up a connection that the core is done with, after the answer if it is the doctor's.
func (l *Links) finish(id wire.Conn) {
	c := l.conns[id]
	switch {
	case c == nil || c.checkup == nil:
		l.hangup(id)
	case c.checkup.purpose == wire.PurposeVerify:
		// Only the address that the question came from is dialled, as in the core's own dial-back.
		l.reply(id, c.checkup.caller, netip.AddrPortFrom(remoteOf(c.net).Addr(), c.checkup.port))
	default:
		l.Send(id, doctor.Padding())
		l.hangup(id)
	}
}

// reply dials the doctor back, tells it the result, and hangs up.
func (l *Links) reply(id wire.Conn, caller wire.ID, back netip.AddrPort) {
	status := l.shell.Mesh.Status(l.shell.Now())
	r := doctor.Reply{Dialled: back, Reason: wire.ReasonBusy, Heard: slices.Contains(l.announcer.doctors, caller)}
	for _, link := range status.Links {
		r.Neighbors = append(r.Neighbors, wire.Candidate{ID: link.ID, Name: link.Name, Addr: link.Addr})
	}
	send := func() {
		r.Time = time.Now()
		l.Send(id, r.Append(nil))
		l.hangup(id)
	}
	if l.checkups.running == MaxCheckups {
		l.checkups.declined++
		send()
		return
	}
	l.checkups.running++
	self := status.Self
	hello := wire.Hello{Version: wire.Version, ID: self.ID, Name: self.Name, Port: self.Port, Slots: self.Slots, Purpose: wire.PurposeProbe}
	l.shell.Go(func() {
		r.Answered, r.Reason = l.dialBack(back, hello)
		l.shell.Tell(func(time.Time) {
			l.checkups.running--
			send()
		})
	})
}

// dialBack says hello at addr. It returns who answered, or why TCP did not connect.
func (l *Links) dialBack(addr netip.AddrPort, hello wire.Hello) (wire.ID, wire.Reason) {
	ctx, cancel := context.WithTimeout(l.dials, doctor.DialBackFor)
	defer cancel()
	raw, err := l.sockets.Network.Dial(ctx, addr)
	if err != nil {
		return "", dialReason(err)
	}
	context.AfterFunc(ctx, func() { _ = raw.Close() })
	c := l.cfg.Keys.Client(raw)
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
