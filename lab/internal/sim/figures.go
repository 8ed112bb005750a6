package sim

import (
	"fmt"
	"time"

	"hearsay/internal/quantity"
)

// Common are the figures that every engine of the lab can tell, under the names that they have everywhere. What was not
// measured, or did not happen, is -1. Those that say something are told to people.
type Common struct {
	Peers     int `json:"peers"`
	Published int `json:"published" says:"messages"`
	Delivered int `json:"delivered" says:"deliveries"`
	Lost      int `json:"lost" says:"deliveries that were expected and not made"`
	quantity.Quality

	// Of the simulator alone.
	VirtualMS float64 `json:"virtual_ms,omitempty" says:"simulated time"`
	WallMS    float64 `json:"wall_ms,omitempty" says:"real time"`
	Events    uint64  `json:"events,omitempty" says:"simulated"`
	RSS       int64   `json:"rss_bytes,omitempty" says:"memory of the simulator"`
}

// Deliveries returns those of the figures that reliability is made of.
func (c *Common) Deliveries() quantity.Deliveries {
	return quantity.Deliveries{Made: c.Delivered, Lost: c.Lost, Expired: c.Expired, Pending: c.Pending}
}

// Figures are what a run of the simulator alone comes to.
type Figures struct {
	Common
	Seed     uint64  `json:"seed"`
	Living   int     `json:"survivors"`
	Parts    int     `json:"parts"`        // at the end of the fault, if there was one
	Largest  int     `json:"largest_part"` // of them
	RMRAfter float64 `json:"rmr_after" says:"duplicate copies for each delivery, of what another peer published when all was well again"`
	First    First   `json:"first_after"`
	CaughtMS float64 `json:"caught_up_ms" says:"ms from the fault, or its end, until all that had been published by then was everywhere"` // -1 also if some of it was given up
	Stale    int     `json:"stale" says:"deliveries made after the time for which they had to be kept"`
	GivenUp  int     `json:"given_up" says:"of the expired deliveries were meant for peers that accept links"`
	Churned  int     `json:"churned" says:"peers were killed by turns and started again"`
	History  uint64  `json:"history" says:"older messages that newcomers copied to keep them for others; rmr leaves them out"`
	Bytes    uint64  `json:"bytes"` // received on connections, by all
	Frames   uint64  `json:"frames"`
	Dials    uint64  `json:"dials"`
	EventsPS float64 `json:"events_per_s" says:"of real time"`
	Digest   string  `json:"digest" says:"of all that was sent: the same command gives the same"`

	// Of a plan with values or transient messages: while nothing is broken, and from the end of the fault on.
	Values         Spread `json:"values,omitzero"`
	Transient      Spread `json:"transient,omitzero"`
	ValuesAfter    Spread `json:"values_after,omitzero"`
	TransientAfter Spread `json:"transient_after,omitzero"`

	Violation   *Broken `json:"violation"`   // the promise that the run broke, with which it ended; or null
	Interrupted bool    `json:"interrupted"` // the figures are what was found until then
}

type Broken struct {
	Rule string  `json:"rule"`
	What string  `json:"what"`
	AtMS float64 `json:"at_ms"` // in virtual time
}

func (r *Run) count() {
	w, f, l, t := r.World, &r.Figures, &r.World.Ledger, &r.Times
	f.Seed, f.Peers, f.Living = w.cfg.Seed, r.Plan.Peers, w.living()
	f.Published, f.Delivered = l.Published, l.Delivered
	d := w.Deliveries()
	f.Lost = d.Lost
	f.Expired = d.Expired
	f.Pending = d.Pending
	f.Reliable = d.Reliability()
	f.Duplicated, f.OutOfOrder, f.Unexpected, f.NeverRead = l.Duplicated, l.OutOfOrder, l.Unexpected, l.NeverRead()
	f.Stale, f.GivenUp = l.Stale, w.GivenUp()
	f.Interrupted = r.Stopped
	if v := w.Failed(); v != nil {
		f.Violation = &Broken{Rule: v.Rule, What: v.What, AtMS: quantity.MS(v.At)}
	}
	f.FormedMS = since(t.Started, t.Formed)
	f.HealedMS = since(t.Ended, t.Healed)
	f.CaughtMS = -1
	if r.GivenUp.CaughtUp == 0 {
		f.CaughtMS = since(t.Ended, t.CaughtUp)
	}
	healed := time.Duration(-1)
	if t.Healed >= 0 {
		healed = t.Healed - t.Ended
	}
	f.First = r.first.figures(healed)
	f.FlowedMS = f.First.MSAll
	f.Announce = -1
	if t.Quiet >= 0 && t.End > t.Quiet {
		n := w.Counts.Announcements + w.Counts.Answers - r.quiet.Announcements - r.quiet.Answers
		f.Announce = float64(n) / (t.End - t.Quiet).Seconds()
	}
	c := &w.Counts
	f.VirtualMS, f.Events, f.Frames, f.Bytes, f.Dials = quantity.MS(w.Now()), c.Events, c.Frames, c.Bytes, c.Dials
	f.History = c.History
	f.Digest = fmt.Sprintf("%016x", w.Digest())
	r.countSteady()
	f.latencies(w)
}

// countSteady counts the messages of the time before anything broke, and those after all was well again.
func (r *Run) countSteady() {
	f := &r.Figures
	f.RMR, f.LDHMean, f.LDHMax, f.RMRAfter = -1, -1, -1, -1
	if list := r.steady.messages(r); r.Times.Said >= 0 && len(list) > 0 {
		f.steady(list, r.steady.copies)
	}
	if list := r.on.messages(r); r.Times.SaidOn >= 0 && len(list) > 0 {
		f.RMRAfter = rmr(list, r.on.copies)
	}
}

// steady counts messages of which so many copies were received.
func (f *Figures) steady(list []Message, copies uint64) {
	hops := 0
	f.LDHMax = 0
	for i := range list {
		m := &list[i]
		hops += m.MaxHops
		f.LDHMax = max(f.LDHMax, m.MaxHops)
	}
	f.RMR = rmr(list, copies)
	f.LDHMean = float64(hops) / float64(len(list))
}

// rmr is Plumtree's relative message redundancy: copies received for each delivery, minus the one that was
// needed.
func rmr(list []Message, copies uint64) float64 {
	heard := 0
	for i := range list {
		heard += list[i].Heard
	}
	if heard == 0 {
		return -1
	}
	return float64(copies)/float64(heard) - 1
}

func (w *World) living() int { return w.count((*Host).Alive) }

func (w *World) count(so func(*Host) bool) (n int) {
	for _, h := range w.hosts {
		if so(h) {
			n++
		}
	}
	return n
}

// since is the milliseconds between two instants, or -1 if one of them never came.
func since(from, to time.Duration) float64 {
	if from < 0 || to < 0 {
		return -1
	}
	return quantity.MS(to - from)
}
