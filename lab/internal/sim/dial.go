package sim

import (
	"net/netip"
	"slices"

	"hearsay/internal/core/wire"
)

type dial struct {
	from    *Host
	fromRun uint32
	conn    wire.Conn
	to      *Host // nil if nobody has the address
	began   int64
	refused bool
	out     *pipe // of from, once to's kernel has said yes
}

func (w *World) dial(h *Host, conn wire.Conn, addr netip.AddrPort) {
	d := &dial{from: h, fromRun: h.run, conn: conn, to: w.hostAt(addr), began: w.now}
	h.dials = append(h.dials, d)
	w.Counts.Dials++
	if d.to == nil {
		w.queue.push(w.now+int64(dialFor), evAnswered).dial = d
		return
	}
	w.queue.push(w.now+w.crossing(h, d.to), evDial).dial = d
}

func (w *World) dialled(d *dial) {
	h := d.to
	unreached := h.gone || w.cut(d.from, h) || w.cut(h, d.from) || h.firewalled && h != d.from
	if unreached || w.chance(w.cfg.Loss) {
		// The kernel tries once more before the shell gives up.
		if again := w.now + int64(synRetry); again < d.began+int64(dialFor) {
			w.queue.push(again, evDial).dial = d
		} else {
			w.queue.push(d.began+int64(dialFor), evAnswered).dial = d
		}
		return
	}
	if d.from.run != d.fromRun || !d.from.alive {
		return
	}
	back := w.now + w.crossing(h, d.from)
	if !h.alive || h.down {
		d.refused = true
		w.queue.push(back, evAnswered).dial = d
		return
	}
	if h.paused && len(h.backlog) >= backlog {
		w.queue.push(d.began+int64(dialFor), evAnswered).dial = d
		return
	}
	out := &pipe{from: d.from, to: h, fromRun: d.fromRun, toRun: h.run, fromConn: d.conn, latency: w.latency(d.from, h)}
	in := &pipe{from: h, to: d.from, fromRun: h.run, toRun: d.fromRun, toConn: d.conn, latency: w.latency(h, d.from)}
	out.back, in.back = in, out
	d.out = out
	w.queue.push(back, evAnswered).dial = d
	if h.paused {
		h.backlog = append(h.backlog, d)
		return
	}
	h.accept(d)
}

// accept takes a connection that the kernel has.
func (h *Host) accept(d *dial) {
	in := d.out.back
	if in.dead {
		return
	}
	h.w.Counts.Events++
	conn := h.mesh.Accepted(h.local(), netip.AddrPortFrom(d.from.Addr().Addr(), uint16(32768+uint64(d.conn)%16384)))
	d.out.toConn, in.fromConn = conn, conn
	h.ends = append(h.ends, end{conn, in})
	h.perform()
}

// take removes the dial from its host's list; false says that it has been given up.
func (d *dial) take() bool {
	h := d.from
	i := slices.Index(h.dials, d)
	if i < 0 || !h.alive {
		return false
	}
	h.dials = slices.Delete(h.dials, i, i+1)
	return true
}

// answered is the end of a dial: it has a connection, or has come to nothing.
func (d *dial) answered(w *World) {
	h := d.from
	if h.paused && h.run == d.fromRun {
		h.answers = append(h.answers, d)
		return
	}
	switch taken := d.take(); {
	case !taken && d.out != nil:
		d.out.push(w, nil, wire.ReasonEOF)
		d.out.back.kill()
		return
	case !taken:
		return
	case d.out != nil:
		h.ends = append(h.ends, end{d.conn, d.out})
		h.mesh.Opened(h.local(), d.conn, d.to.Addr())
	case d.refused:
		h.mesh.Closed(h.local(), d.conn, wire.ReasonRefused)
	default:
		h.mesh.Closed(h.local(), d.conn, wire.ReasonUnreached)
	}
	w.Counts.Events++
	h.perform()
}

// crossing draws how long a packet takes between two hosts.
func (w *World) crossing(a, b *Host) int64 {
	return w.latency(a, b) + int64(w.rule(a, b).Delay)
}

// latency draws how long it takes where nothing is wrong. A connection keeps it: what is wrong may end before.
func (w *World) latency(a, b *Host) int64 {
	d := w.between(w.cfg.Latency.Min, w.cfg.Latency.Max)
	if a == b {
		d = w.cfg.Latency.Min
	}
	return int64(d)
}
