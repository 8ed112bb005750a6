package transport

import (
	"bufio"
	"context"
	"net/netip"
	"slices"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/wire"
)

// MaxCheckups limits how many connections this peer opens concurrently to test whether `hearsay doctor` can be dialled.
// Further requests are answered with "busy", and counted in the status under the limit name "checkups".
const MaxCheckups = 8

// checkup is a request from the diagnostic command `hearsay doctor`. Package doctor describes the exchange.
// The protocol core handles only its HELLO frame, and this file does the rest.
type checkup struct {
	caller  wire.ID      // the doctor's ID
	purpose wire.Purpose // PurposeVerify asks for a dial back
	port    uint16       // the port that the doctor wants to be dialled back on
}

// checkups counts the connections that this peer opens back to `hearsay doctor`, to test whether its host can be dialled.
type checkups struct {
	running  int    // how many are running
	declined uint64 // how many were declined at MaxCheckups
}

// NoteCheckups marks the connections that come from the diagnostic command `hearsay doctor`, so that finish answers them.
// The event loop must call it before it performs the effects that belong to events, because those effects close the connections.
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

// finish closes a connection that the protocol core no longer needs. On a connection from `hearsay doctor`, it sends the answer first.
func (l *Links) finish(id wire.Conn) {
	c := l.conns[id]
	switch {
	case c == nil || c.checkup == nil:
		l.hangup(id)
	case c.checkup.purpose == wire.PurposeVerify:
		// Dial only the host that the request came from, so that a request cannot make this peer dial a third host.
		l.reply(id, c.checkup.caller, netip.AddrPortFrom(remoteOf(c.net).Addr(), c.checkup.port))
	default:
		l.Send(id, doctor.Padding())
		l.hangup(id)
	}
}

// reply answers `hearsay doctor` on the connection id.
// It dials the address back to test it, sends the result, and closes the connection.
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

// dialBack sends HELLO to addr. It returns the ID of the peer that answered, or the reason why the TCP dial failed.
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
	line, _ := bufio.NewReaderSize(c, wire.MaxLine).ReadSlice('\n') // after an error, Decode finds no frame in the incomplete line
	var f wire.Frame
	if used, _ := wire.Decode(line, &f); used == 0 || f.Verb != wire.VerbHello {
		return "", ""
	}
	return f.Control.(*wire.Hello).ID, ""
}
