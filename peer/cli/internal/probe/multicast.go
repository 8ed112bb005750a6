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
	"hearsay/peer/discovery"
	"hearsay/peer/keys"
)

const (
	// listenFor is how long the doctor listens to the multicast group first. Each root peer announces itself every two
	// seconds, so this is long enough to receive an announcement from each.
	listenFor = 2300 * time.Millisecond
	// questions is how many announcements the doctor sends to ask peers for an answer. It waits answerFor after each. The
	// second announcement is a retry in case a datagram was lost.
	questions = 2
	answerFor = 350 * time.Millisecond
)

// listenAndAsk listens to the multicast group, and then asks peers to answer. Listening first prevents two kinds of harm. If
// the doctor finds only peers with another key or protocol version, it sends nothing. In a mesh with a key, it avoids
// advancing the mesh time when the local clock is ahead.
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
	self.Leaving = true // a peer of an older release has recorded the doctor as a candidate
	_ = send()          // if this fails, that peer forgets the doctor once its dials fail
}

// meshTime returns the local time, or the latest time among the mesh's members if that is earlier. If their time is later than
// ours, the key ring adjusts to it automatically.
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
		// This is a send-only peer or another doctor. Neither accepts links.
	case a.Leaving:
		r.seen.Peers = slices.DeleteFunc(r.seen.Peers, func(p doctor.Peer) bool { return p.ID == a.ID })
	case errors.Is(keyErr, keys.ErrOtherKey): // an apparent replay is a member whose clock differs, so it is not handled here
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
