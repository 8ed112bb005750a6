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

	"hearsay/peer/discovery"
	"hearsay/peer/internal/doctor"
	"hearsay/peer/keys"
	"hearsay/peer/wire"
)

const (
	// listenFor is long enough to hear each root, which announces itself every two seconds.
	listenFor = 2300 * time.Millisecond
	// questions are sent, with answerFor after each. The second is for a datagram that was lost.
	questions = 2
	answerFor = 350 * time.Millisecond
)

// listenAndAsk listens to the group, and then asks peers to answer. To listen first keeps the doctor from doing harm: among
// strangers it stays quiet, and in a keyed mesh it does not put the mesh time forward with a clock that is ahead.
func (r *run) listenAndAsk(ctx context.Context) {
	m := &r.seen.Multicast
	group, err := discovery.Open(r.discovery())
	if err != nil {
		m.OpenErr = err.Error()
		return
	}
	defer func() { _ = group.Close() }()
	r.hear(ctx, group, listenFor)
	if len(r.seen.Peers) == 0 && len(r.seen.Strangers) > 0 {
		return
	}
	m.Asked = true
	self := wire.Announcement{ID: r.id, Name: doctor.Caller, Port: r.ownPort(), Seeking: true}
	send := func() error { return group.Send(r.cfg.Keys.Sign(r.meshTime(), wire.AppendAnnouncement(nil, self))) }
	for range questions {
		m.SendErr = text(send())
		r.hear(ctx, group, answerFor)
	}
	self.Leaving = true // an older release has taken the doctor for a candidate
	_ = send()          // then it forgets the doctor when its dials fail
}

// meshTime is our time, or the members' if that is earlier. The ring itself catches up with a later one.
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

func (r *run) hear(ctx context.Context, group *discovery.Multicast, d time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	for {
		select {
		case datagram := <-group.Receive():
			r.heard(datagram)
		case <-ctx.Done():
			return
		}
	}
}

func (r *run) heard(d discovery.Datagram) {
	line, keyErr := r.cfg.Keys.Verify(time.Now(), d.Data)
	a, err := wire.ParseAnnouncement(line)
	refusal, _ := errors.AsType[*wire.Error](err)
	if err != nil && refusal.Reason != wire.ReasonVersion {
		return // no announcement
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
		// A sender or a doctor, which gives no links.
	case a.Leaving:
		r.seen.Peers = slices.DeleteFunc(r.seen.Peers, func(p doctor.Peer) bool { return p.ID == a.ID })
	case errors.Is(keyErr, keys.ErrOtherKey): // what seems a replay is a member with another time
		r.addStranger(doctor.Stranger{Name: a.Name, Addr: addr, Reason: wire.ReasonKey})
	default:
		r.heardMember(d, &a, addr, local)
	}
}

func (r *run) heardMember(d discovery.Datagram, a *wire.Announcement, addr netip.AddrPort, local bool) {
	// A peer on this machine is heard on every interface.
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

// stampOffset reads the time in the second line of a keyed announcement. It is nil for an open one.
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
