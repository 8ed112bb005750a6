package sim

import (
	"hearsay/lab/internal/sim/budget"
	"hearsay/lab/internal/sim/internal/judge"
)

// This file introduces the World and its hosts to the judge, and translates the judge's violations.

func (w *World) startJudge() {
	c := &w.cfg
	cfg := judge.Config{
		Latency: c.Latency, Jitter: c.Jitter, Bandwidth: c.Bandwidth, Loss: c.Loss,
		NoMulticast: c.NoMulticast, Domains: c.Domains, Join: c.Join, Serve: c.Serve,
		Retain: c.Retain, RetainBytes: c.RetainBytes, Memory: c.Memory, SyncEvery: c.SyncEvery,
		Limits: c.Limits, Scale: c.Scale,
		DefaultRetain: defaultRetain, DialTimeout: dialFor, RetransmitMax: rtoMax,
	}
	w.judge = judge.New(cfg, &w.Armed, func(v judge.Violation) {
		if w.users == nil {
			w.Violate(*w.violation(&v))
		}
	})
	w.Ledger.original = &w.judge.Ledger
}

// Burden returns what users have put up with in a run that has ended without a violation.
func (w *World) Burden() budget.Counts {
	if w.users == nil {
		return w.judge.Burden()
	}
	counts := w.users.oracle.Burden()
	counts[budget.FalseAlarms] = int64(len(w.users.Warnings)) // An ordinary site loses nothing.
	return counts
}

// introduce reports a new host to the judge.
func (h *Host) introduce() {
	w := h.w
	o := judge.Options{
		History: h.options.History, Firewalled: h.options.Firewalled,
		Join: h.options.Join, Domain: h.Number % w.cfg.Domains,
		Retain: h.retain(), RetainBytes: h.retainBytes(), OutgrowsMemory: h.outgrowsMemory(),
	}
	o.Links, o.Serve = w.slots(h)
	var folder judge.Disk
	if h.disk != nil {
		folder = diskAnswers{h.disk}
	}
	h.judge = w.judge.Add(h.Name, o, folder)
}

// hostOf returns the host that a record of the judge describes, or nil for nil.
func (w *World) hostOf(record *judge.Host) *Host {
	if record == nil {
		return nil
	}
	return w.hosts[record.Number-1]
}

// violation translates a violation that the judge has found, or nil.
func (w *World) violation(found *judge.Violation) *Violation {
	if found == nil {
		return nil
	}
	v := &Violation{Rule: found.Rule, What: found.What, Host: w.hostOf(found.Host), Seq: found.Seq}
	if found.From != nil {
		v.From = w.Ledger.speakerOf(found.From.Origin)
	}
	return v
}

// check translates the results of a check that the judge has prepared.
func (w *World) check(prepared func() *judge.Violation) func() *Violation {
	return func() *Violation { return w.violation(prepared()) }
}
