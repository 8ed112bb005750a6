package sim

import (
	"math/rand/v2"
	"time"

	"hearsay/internal/core/mesh"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

// A host runs the real logic for the roster (the list of the site's machines), as package node does.

// roster is the list of machines at one run of a peer.
type roster interface {
	Tend(now time.Time)
	Leave(now time.Time)
}

// KeepRosters registers each long-running peer that starts from now on as one of the site's machines. Replay
// needs that.
func (w *World) KeepRosters() { w.keepsRosters = true }

func (h *Host) keepsRoster() bool { return h.w.keepsRosters && h.sender == nil }

// startRoster starts the roster where it matters. A peer with a disk needs one even if it is not
// listed, to wait for absent machines.
func (h *Host) startRoster() {
	if !h.keepsRoster() && h.disk == nil {
		return
	}
	h.roster = h.mesh.StartRoster(mesh.RosterConfig{
		Listed: h.keepsRoster(),
		Addr:   h.Addr().String,
		Rand:   rand.New(rand.NewPCG(h.w.cfg.Seed+uint64(h.run)<<32, ^uint64(h.Number))),
		Set:    h.setMachineRecord,
		Post:   h.postRollCall,
		Warn:   func(text string, err error) { h.tell("warns: %s: %v", text, err) },
	})
}

func (h *Host) setMachineRecord(post outbox.Post, date outbox.Dater) (err error) {
	box := h.publisher.out.box
	if err := box.Prepare(&post); err != nil {
		return err
	}
	h.publisher.publishQueued() // The table of values must first have all accepted values.
	if date == nil {
		_, err = box.AcceptValue(h.local(), &post, wire.Context{})
	} else {
		_, err = box.AcceptDated(h.local(), &post, wire.Context{}, date)
	}
	if err == nil {
		h.publisher.out.expect(post)
	}
	return err
}

func (h *Host) postRollCall(post outbox.Post) error {
	post.Transient = true
	_, err := h.publisher.out.box.AcceptOwn(h.local(), post, wire.Context{}, false)
	if err == nil {
		h.publisher.out.expect(post)
	}
	return err
}

// tendRoster lets the roster (the list of known machines) do its pending work, and reports whether it has published a
// message.
func (h *Host) tendRoster() (published bool) {
	if h.roster == nil || h.down {
		return false
	}
	h.roster.Tend(h.local())
	return h.publisher.publishIfQueued()
}

func (h *Host) leaveRoster() {
	if h.roster != nil {
		h.roster.Leave(h.local())
	}
}
