package report

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/scenario"
)

const (
	// maxDeliveries bounds deliveries.csv: what a spreadsheet opens. maxLinks bounds links.csv.
	maxDeliveries = 1_000_000
	maxLinks      = 200_000
)

func peerName(n int) string { return fmt.Sprintf("peer-%d", n) }

// writeTable writes a file of comma-separated values. Its head is the columns' names with a space between.
func writeTable(dir, name, head string, rows func(emit func(...any))) error {
	return WriteFile(filepath.Join(dir, name), func(to io.Writer) error {
		w := csv.NewWriter(to)
		w.Write(strings.Fields(head))
		rows(func(row ...any) {
			cells := make([]string, len(row))
			for i, v := range row {
				if d, ok := v.(time.Duration); ok {
					if v = quantity.MS(d); d < 0 {
						v = "" // it never happened
					}
				}
				cells[i] = fmt.Sprint(v)
				if text, ok := v.(string); ok {
					cells[i] = inert(text)
				}
			}
			w.Write(cells)
		})
		w.Flush()
		return w.Error()
	})
}

// inert keeps a spreadsheet from taking a text for a formula, and a terminal from taking it for a command.
func inert(text string) string {
	text = quantity.Plain(text)
	if first := strings.TrimSpace(text); first != "" && strings.ContainsRune("=+-@", rune(first[0])) {
		return "'" + text
	}
	return text
}

// writeTables writes what a spreadsheet may want.
func writeTables(d *Data, res *scenario.Result) error {
	const messages = "number id trace_id peer run said_ms accepted bytes steady owed delivered within_1s last_ms hops lacking error expired pending topic kept saved transient ttl_ms"
	return errors.Join(d.writePeerTable("messages.csv", messages, func(emit func(...any)) {
		for i, m := range d.Messages {
			f := &res.Messages[i]
			emit(m.Number, f.ID, m.Trace, peerName(m.Peer), f.Run, m.Said, true, f.Size, m.Steady, m.Owed, m.Made, m.Soon, m.Last, m.Hops, m.Lacking, "", m.Expired, m.Pending,
				f.Topic, f.Kept, f.Saved, f.Transient, f.TTL.Milliseconds())
		}
		for _, m := range res.Refused {
			emit("", "", "", peerName(m.Peer), "", m.At, false, "", "", 0, 0, 0, "", 0, "", m.Err, 0, 0, "", false, false, "", "")
		}
	}), d.writePeerTable("deliveries.csv", "message peer run after_ms hops", func(emit func(...any)) {
		n := 0
		for i := range res.Messages {
			m := &res.Messages[i]
			for _, h := range m.Heard {
				if n++; n <= maxDeliveries {
					emit(m.Number, peerName(h.Peer), h.Run, max(0, h.At.Sub(m.Said)), h.Hops)
				}
			}
		}
	}), writeTable(d.Dir, "samples.csv", "ms living parts links meshed published heard delivered duplicates announcements", func(emit func(...any)) {
		for _, s := range d.Samples {
			emit(s.At, s.Living, s.Parts, s.Links, s.Meshed, s.Said, s.Heard, s.Delivered, s.Duplicates, s.Announced)
		}
	}))
}

type links struct {
	all  []link
	open map[linkKey]int // in all
}

type linkKey struct {
	peer, run int
	far       string // its ID
}

type link struct {
	linkKey
	dir      string
	up, down time.Duration // down is negative while it lives
	reason   string
}

func (l *links) event(e *fleet.Event, at time.Duration) {
	k := linkKey{e.Peer, e.Run, e.Far}
	switch e.Kind {
	case fleet.LinkUp:
		l.end(k, at, "replaced")
		if len(l.all) < maxLinks {
			l.open[k] = len(l.all)
			l.all = append(l.all, link{k, e.Reason, at, -1, ""})
		}
	case fleet.LinkDown:
		l.end(k, at, e.Reason)
	case fleet.Ended:
		for k := range l.open {
			if k.peer == e.Peer && k.run == e.Run {
				l.end(k, at, "ended")
			}
		}
	}
}

func (l *links) end(k linkKey, at time.Duration, why string) {
	if i, ok := l.open[k]; ok {
		l.all[i].down, l.all[i].reason = at, why
		delete(l.open, k)
	}
}

// write writes links.csv. The far peers' names are those of the runs that had these IDs.
func (l *links) write(d *Data) error {
	names := map[string]string{}
	for _, p := range d.Peers {
		names[p.ID] = peerName(p.Peer)
	}
	return d.writePeerTable("links.csv", "peer run far far_id dir up_ms down_ms reason", func(emit func(...any)) {
		for _, k := range l.all {
			emit(peerName(k.peer), k.run, names[k.far], k.far, k.dir, k.up, k.down, k.reason)
		}
	})
}
