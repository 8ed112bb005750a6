package transport

import (
	"errors"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/wire"
	"hearsay/internal/discovery"
	"hearsay/peer/keys"
	"hearsay/peer/node/internal/shell"
)

// selfTestFor is how long a starting peer waits to receive its own multicast announcement.
// If none arrives, it warns that multicast does not work.
const selfTestFor = 3 * time.Second

// announcer sends and receives the UDP announcements by which peers discover each other.
type announcer struct {
	shell    *shell.Shell
	observer Observer
	cfg      *Config
	group    Multicast // nil if the peer uses no multicast

	selfTest      selfTest
	doctors       []wire.ID // the IDs of the last MaxCheckups runs of `hearsay doctor` whose announcements arrived
	reannouncedAt time.Time // when answerReplay last sent an announcement

	otherKey atomic.Uint64 // counts announcements that were not signed with any of this peer's keys
	replayed atomic.Uint64 // counts announcements that were rejected as replays
}

// selfTest checks that multicast works on this machine: the peer must receive its own announcements.
type selfTest struct {
	until  time.Time // the deadline of the test; zero once the test has passed or failed
	failed bool      // the deadline has passed, and the peer has still not received its own announcement
	sent   uint64    // announcements that were sent
	heard  uint64    // announcements that were received
	bad    uint64    // received datagrams that were not valid announcements
}

func (s *selfTest) begin(now time.Time, multicast bool) {
	if multicast {
		s.until = now.Add(selfTestFor)
	}
}

// send signs an announcement and sends it to the address to, or to the multicast group if to is invalid.
func (a *announcer) send(data []byte, to netip.AddrPort) {
	if a.group == nil {
		return
	}
	a.selfTest.sent++
	data = a.cfg.Keys.Sign(time.Now(), data)
	var err error
	if to.IsValid() {
		err = a.group.SendTo(data, to)
	} else {
		err = a.group.Send(data)
	}
	if err != nil {
		a.shell.Warn("announcement not sent; will keep trying", "err", err)
	}
	if s := &a.selfTest; !s.until.IsZero() && time.Now().After(s.until) {
		s.until, s.failed = time.Time{}, true
		remedy := "name peers with --join"
		if len(a.cfg.Join) > 0 {
			remedy = "relying on --join"
		}
		a.shell.Log.Warn("multicast does not work here: this peer did not hear its own announcement; "+remedy,
			"cause", string(doctor.MulticastDeaf), "group", a.cfg.Group.String())
	}
}

// receive reads datagrams from the network and passes the announcements to the core. It runs on its own goroutine.
func (a *announcer) receive() {
	for {
		var d discovery.Datagram
		var open bool
		select {
		case d, open = <-a.group.Receive():
			if !open {
				return
			}
		case <-a.group.Changes():
			if !a.shell.Tell(a.shell.Mesh.Reannounce) {
				return
			}
			continue
		}
		line, err := a.cfg.Keys.Verify(time.Now(), d.Data)
		if err != nil {
			a.heardStranger(d.From, line, err)
			continue
		}
		heard, err := wire.ParseAnnouncement(line)
		ok := a.shell.Tell(func(now time.Time) {
			switch {
			case err != nil:
				a.selfTest.bad++
				a.shell.Log.Debug("not an announcement", "from", d.From.String(), "err", err)
				if e, ok := errors.AsType[*wire.Error](err); ok && e.Reason == wire.ReasonVersion {
					a.observer.HeardOtherVersion(d.From, e)
				}
				return
			case a.ignoresOutsider(now, d.From, &heard):
				return
			case heard.ID == a.shell.ID:
				if s := &a.selfTest; !s.until.IsZero() || s.failed {
					s.until, s.failed = time.Time{}, false
					a.shell.Log.Debug("multicast works: heard our own announcement")
				}
				// Do not return here. Mesh.Heard needs this announcement too, to detect another peer that claims our ID.
			}
			a.selfTest.heard++
			a.noteCaller(&heard)
			a.shell.Mesh.Heard(now, d.From, &heard)
		})
		if !ok {
			return
		}
	}
}

// heardStranger handles an announcement that failed verification: it is a replay, or is not signed with any of our keys.
func (a *announcer) heardStranger(from netip.AddrPort, announcement []byte, err error) {
	if err == keys.ErrReplay {
		a.replayed.Add(1)
		a.shell.Tell(a.answerReplay)
		return
	}
	a.otherKey.Add(1)
	if heard, err := wire.ParseAnnouncement(announcement); err == nil {
		a.observer.HeardOtherKey(from, &heard)
	}
}

// answerReplay announces this peer, at most once per second, after an announcement was rejected as a replay.
// Its sender may be an honest new peer whose clock is behind.
// That peer can correct its timestamps from any announcement that it receives.
func (a *announcer) answerReplay(now time.Time) {
	if now.Sub(a.reannouncedAt) >= time.Second {
		a.reannouncedAt = now
		a.shell.Mesh.Reannounce(now)
	}
}

// noteCaller records an announcement if it comes from the diagnostic command `hearsay doctor`.
// That command later asks whether its announcement arrived.
func (a *announcer) noteCaller(heard *wire.Announcement) {
	if heard.Name != doctor.Caller || slices.Contains(a.doctors, heard.ID) {
		return
	}
	if len(a.doctors) == MaxCheckups {
		a.doctors = slices.Delete(a.doctors, 0, 1)
	}
	a.doctors = append(a.doctors, heard.ID)
}

func (s *selfTest) word(multicast bool) string {
	switch {
	case !multicast:
		return "off"
	case s.failed:
		return "deaf"
	case !s.until.IsZero():
		return "testing"
	default:
		return "works"
	}
}

// rejoinEvery is how often a peer without neighbors joins its multicast group again. A switch with IGMP snooping forgets a
// membership after some minutes, unless a querier refreshes it. Without a query, the operating system reports a membership
// only when it is new.
const rejoinEvery = 30 * time.Second

// rejoiner is a Multicast whose memberships can be renewed.
type rejoiner interface{ Rejoin() }

// RejoinWhileAlone joins the multicast group again every rejoinEvery. It stops when the result of aloneSince changes.
func (l *Links) RejoinWhileAlone(aloneSince func() time.Time) {
	group, ok := l.sockets.Group.(rejoiner)
	if !ok {
		return
	}
	since := aloneSince()
	l.shell.After(rejoinEvery, func(time.Time) {
		if aloneSince().Equal(since) {
			group.Rejoin()
			l.RejoinWhileAlone(aloneSince)
		}
	})
}
