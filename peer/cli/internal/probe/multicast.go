package probe

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/wire"
	"hearsay/internal/discovery"
	"hearsay/peer/keys"
)

const (
	// listenFor is how long the doctor listens to the multicast group before it sends anything. In
	// every mesh, one peer (the root) announces itself every two seconds, so this is long enough to
	// notice each mesh.
	listenFor = 2300 * time.Millisecond
	// questions is how many announcements the doctor sends to ask peers for an answer. It waits answerFor after each. The
	// second announcement is a retry in case a datagram was lost.
	questions = 2
	answerFor = 350 * time.Millisecond
)

// listenAndAsk listens to the multicast group, and then sends announcements that ask peers to
// answer.
//
// Listening first prevents two kinds of harm. If only peers with another key or protocol version
// are heard, the doctor sends nothing. And the doctor can sign its announcements with the mesh's
// time instead of its own. Otherwise a local clock that is ahead would advance the time that the
// peers use to detect replays.
func (r *run) listenAndAsk(ctx context.Context) {
	m := &r.seen.Multicast
	group, err := discovery.Open(r.discovery())
	if err != nil {
		m.OpenErr = err.Error()
		return
	}
	defer func() { _ = group.Close() }()
	r.listenForAnnouncements(ctx, group, listenFor)
	if len(r.seen.Peers) == 0 && len(r.seen.Strangers) > 0 {
		return
	}
	m.Asked = true
	self := wire.Announcement{ID: r.id, Name: doctor.Caller, Port: r.ownPort(), Seeking: true}
	send := func() error { return group.Send(r.cfg.Keys.Sign(r.meshTime(), wire.AppendAnnouncement(nil, self))) }
	for range questions {
		m.SendErr = text(send())
		r.listenForAnnouncements(ctx, group, answerFor)
	}
	// Announce that the doctor is leaving, because peers have recorded it as a peer to dial.
	self.Leaving = true
	_ = send() // if this fails, they forget the doctor once their dials fail
}

// meshTime returns the timestamp for the doctor's signed announcements. That is the local time,
// unless all peers that were heard have earlier clocks. It is then the latest of their clocks.
// Peers whose clocks are ahead of ours need no handling here, because keys.Ring adjusts to them.
func (r *run) meshTime() time.Time {
	var offsets []time.Duration
	for _, p := range r.seen.Peers {
		if p.Clock != nil {
			offsets = append(offsets, *p.Clock)
		}
	}
	if len(offsets) == 0 {
		return time.Now()
	}
	return time.Now().Add(min(0, slices.Max(offsets)))
}

func (r *run) listenForAnnouncements(ctx context.Context, group *discovery.Multicast, d time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	for {
		select {
		case datagram := <-group.Receive():
			r.onDatagram(datagram)
		case <-ctx.Done():
			return
		}
	}
}

func (r *run) onDatagram(d discovery.Datagram) {
	line, keyErr := r.cfg.Keys.Verify(time.Now(), d.Data)
	a, err := wire.ParseAnnouncement(line)
	refusal, _ := errors.AsType[*wire.Error](err)
	if err != nil && refusal.Reason != wire.ReasonVersion {
		return // the datagram is not an announcement
	}
	local := r.isLocal(d.From.Addr())
	m := &r.seen.Multicast
	m.Echo = m.Echo || a.ID == r.id
	m.Foreign = m.Foreign || !local && !d.Unicast
	addr := netip.AddrPortFrom(d.From.Addr(), a.Port)
	switch {
	case err != nil:
		r.addStranger(doctor.Stranger{Addr: addr, Reason: wire.ReasonVersion, Detail: refusal.Detail})
	case a.Slots == wire.Slots{}:
		// The sender offers no link slots, so it is a publish-only peer or another doctor. Ignore
		// it.
	case a.Leaving:
		r.seen.Peers = slices.DeleteFunc(r.seen.Peers, func(p doctor.Peer) bool { return p.ID == a.ID })
	// keys.ErrReplay does not count as a wrong key. It comes from a peer that has our key, but a
	// different clock.
	case errors.Is(keyErr, keys.ErrOtherKey):
		r.addStranger(doctor.Stranger{Name: a.Name, Addr: addr, Reason: wire.ReasonKey})
	default:
		r.onMemberAnnouncement(d, &a, addr, local)
	}
}

func (r *run) onMemberAnnouncement(d discovery.Datagram, a *wire.Announcement, addr netip.AddrPort, local bool) {
	// The announcements of a peer on this machine arrive on every interface, so such a peer is matched by its ID.
	i := slices.IndexFunc(r.seen.Peers, func(p doctor.Peer) bool { return p.Addr == addr || local && p.ID == a.ID })
	if i < 0 {
		if i = r.add(doctor.Peer{Dial: doctor.Dial{Addr: addr, By: doctor.ByAnnouncement}}); i < 0 {
			return
		}
	}
	p := &r.seen.Peers[i]
	p.ID = a.ID
	p.Name = a.Name
	p.Root = a.Root
	p.Clock = cmp.Or(stampOffset(d.Data), p.Clock)
	if d.Unicast {
		p.HearsUs = doctor.Yes
	} else {
		p.Announced = true
	}
}

// stampOffset returns how far the timestamp in a signed announcement is ahead of the local clock. The timestamp is in the
// second line. The result is nil for an unsigned announcement.
func stampOffset(datagram []byte) *time.Duration {
	_, proof, _ := bytes.Cut(datagram, []byte("\n"))
	stamp, _, _ := bytes.Cut(proof, []byte(" "))
	millis, err := strconv.ParseInt(string(stamp), 10, 64)
	if err != nil {
		return nil
	}
	return offset(time.UnixMilli(millis))
}

func (r *run) addStranger(s doctor.Stranger) {
	same := func(other doctor.Stranger) bool {
		bothLocal := r.isLocal(other.Addr.Addr()) && r.isLocal(s.Addr.Addr())
		return other.Addr == s.Addr || bothLocal && other.Addr.Port() == s.Addr.Port()
	}
	if len(r.seen.Strangers) < maxPeers && !slices.ContainsFunc(r.seen.Strangers, same) {
		r.seen.Strangers = append(r.seen.Strangers, s)
	}
}
