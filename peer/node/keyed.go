package node

import (
	"bytes"
	"math/rand/v2"
	"net/netip"
	"sync/atomic"
	"time"

	"hearsay/peer/internal/doctor"
	"hearsay/peer/keys"
	"hearsay/peer/node/internal/shell"
	"hearsay/peer/overlay"
	"hearsay/peer/wire"
)

const (
	// renewEvery is how often the key file is read again.
	renewEvery = 500 * time.Millisecond
	// expireWithin is how long a link may outlive its key, while the other end removes that key too.
	expireWithin = 5 * time.Second
)

func (n *Node) logKeys(what string) {
	n.shell.Log.Info(what, "file", n.cfg.Keys.Path(), "keys", n.cfg.Keys.Fingerprints())
}

// renewKeys follows the key file.
func (n *Node) renewKeys() {
	tick := time.NewTicker(renewEvery)
	defer tick.Stop()
	var trouble string // of the last reading
	told := false
	for {
		select {
		case <-tick.C:
		case <-n.shell.Done():
			return
		}
		changed, err := n.cfg.Keys.Reload()
		switch {
		case err == nil:
			if told {
				n.shell.Log.Info("the key file can be used again", "file", n.cfg.Keys.Path())
			}
			trouble, told = "", false
		case err.Error() != trouble:
			trouble, told = err.Error(), false // perhaps it is being written just now
		case !told:
			told = true
			n.shell.Log.Error("the key file cannot be used; this peer keeps the keys that it has", "err", err)
		}
		if changed {
			n.strangers.named.Store(0)
			n.logKeys("the keys have changed")
		}
		if !n.shell.Tell(n.replaceExpired) {
			return
		}
	}
}

// replaceExpired replaces links whose far side was admitted by a key that has been removed since. If both ends have the new
// key, the end that dialled makes a new link before the old one goes. What is left after expireWithin ends, one link at a
// time.
func (n *Node) replaceExpired(now time.Time) {
	var expired []wire.Conn
	for _, id := range sortedKeys(n.conns) {
		if keys.Expired(n.conns[id].net) {
			expired = append(expired, id)
		}
	}
	switch {
	case len(expired) == 0:
		n.expiring = time.Time{}
	case n.expiring.IsZero():
		n.expiring = now
		fallthrough
	case now.Sub(n.expiring) < expireWithin:
		for _, id := range expired {
			n.shell.Mesh.Relink(now, id)
		}
	default:
		n.shell.Mesh.Break(now, expired[rand.IntN(len(expired))], wire.ReasonKey)
	}
}

// strangers are the peers on this network that have none of our keys.
type strangers struct {
	otherKey, replayed atomic.Uint64 // announcements
	toldTime           time.Time     // when this peer last announced itself since it had heard a replay; of the loop alone
	named              atomic.Int64  // when the log last told of one, in Unix nanoseconds; zero if it has not since the keys changed
}

// heardStranger takes an announcement that proves none of our keys.
func (n *Node) heardStranger(from netip.AddrPort, announcement []byte, err error) {
	if err == keys.ErrReplay {
		n.strangers.replayed.Add(1)
		n.shell.Tell(n.tellTime)
		return
	}
	n.strangers.otherKey.Add(1)
	if a, err := wire.ParseAnnouncement(announcement); err == nil {
		n.noteOtherKey(from, &a)
		n.nameStranger(from, false)
	}
}

// tellTime has this peer announce itself, once a second at most. What seems to be a replay may come from a newcomer whose clock
// is behind: it learns the mesh time from any announcement.
func (n *Node) tellTime(now time.Time) {
	if now.Sub(n.strangers.toldTime) >= time.Second {
		n.strangers.toldTime = now
		n.shell.Mesh.Reannounce(now)
	}
}

// nameStranger logs that a peer has none of our keys. It names the first one, and then only one that was a neighbor until the
// keys changed, since other meshes may be here for good.
func (n *Node) nameStranger(addr netip.AddrPort, wasNeighbor bool) {
	now, last := time.Now().UnixNano(), n.strangers.named.Load()
	if last != 0 && (!wasNeighbor || now-last < int64(shell.ComplainEvery)) || !n.strangers.named.CompareAndSwap(last, now) {
		return
	}
	if n.cfg.Keys == nil {
		n.shell.Log.Warn("there seems to be a peer with a key, and this one has none; to be in its mesh, start this one with its --key-file",
			"cause", string(doctor.OtherKey), "addr", addr.String())
		return
	}
	n.shell.Log.Warn("there is a peer that has none of this one's keys; if both belong to one mesh, give them the same key file",
		"cause", string(doctor.OtherKey), "addr", addr.String(), "file", n.cfg.Keys.Path(), "keys", n.cfg.Keys.Fingerprints())
}

// checkKey reports what is wrong with who a far side says it is. In a keyed mesh it must have proved to be a member, and
// the ID in its HELLO, which is its first frame, must be that of its certificate. An open peer is not a member of a mesh
// that begins with TLS.
func (n *Node) checkKey(c *conn, b *input, frames []byte) error {
	switch {
	case b.err != nil:
		return b.err
	case c.known || len(frames) == 0:
		return nil
	case n.cfg.Keys == nil:
		c.known = true
		if bytes.HasPrefix(frames, []byte("\x16\x03")) {
			return keys.ErrOtherKey
		}
		return nil
	}
	var f wire.Frame
	if used, err := wire.Decode(frames, &f); used == 0 || err != nil {
		return nil // there is more to come, or the core finds the same error
	}
	c.known = true
	if hello, ok := f.Control.(*wire.Hello); ok && !keys.Proves(c.net, hello.ID) {
		return &wire.Error{Reason: wire.ReasonKey, Detail: "it claims an ID that its certificate does not prove"}
	}
	return nil
}

// noteKeyed logs that a peer which this open one dialled has a key.
func (n *Node) noteKeyed(events []overlay.Event) {
	for i := range events {
		if e := &events[i]; n.cfg.Keys == nil && e.Kind == overlay.Dialled && e.Reason == wire.ReasonKey {
			n.nameStranger(e.Addr, false)
		}
	}
}
