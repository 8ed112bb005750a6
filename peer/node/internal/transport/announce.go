package transport

import (
	"errors"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"hearsay/peer/discovery"
	"hearsay/peer/internal/doctor"
	"hearsay/peer/keys"
	"hearsay/peer/node/internal/shell"
	"hearsay/peer/wire"
)

// selfTestFor is how long a peer waits to hear its own first announcements.
const selfTestFor = 3 * time.Second

// announcer sends and receives announcements.
type announcer struct {
	shell    *shell.Shell
	observer Observer
	cfg      *Config
	group    Multicast // nil if there is none

	selfTest      selfTest
	doctors       []wire.ID // the last MaxCheckups doctors whose announcements came
	reannouncedAt time.Time // when this peer last announced itself since it had heard a replay

	otherKey atomic.Uint64 // announcements that proved none of this peer's keys
	replayed atomic.Uint64 // announcements that were replays
}

// selfTest checks that multicast works here at all: a peer hears itself.
type selfTest struct {
	until  time.Time // when the test fails; zero once it is decided
	failed bool      // the peer has not heard itself in time, nor since
	sent   uint64    // announcements that were sent
	heard  uint64    // announcements that were received
	bad    uint64    // datagrams that were no announcement
}

func (s *selfTest) begin(now time.Time, multicast bool) {
	if multicast {
		s.until = now.Add(selfTestFor)
	}
}

// send sends an announcement.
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
		a.shell.Warn("announcement not sent; will go on trying", "err", err)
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

// receive takes datagrams from the network to the core.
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
			case heard.ID == a.shell.ID:
				if s := &a.selfTest; !s.until.IsZero() || s.failed {
					s.until, s.failed = time.Time{}, false
					a.shell.Log.Debug("multicast works: heard our own announcement")
				}
				// The core hears it too: it counts a stranger who claims our ID.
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

// heardStranger takes an announcement that proves none of our keys.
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

// answerReplay has this peer announce itself, once a second at most. What seems to be a replay may come from a newcomer whose clock
// is behind: it learns the mesh time from any announcement.
func (a *announcer) answerReplay(now time.Time) {
	if now.Sub(a.reannouncedAt) >= time.Second {
		a.reannouncedAt = now
		a.shell.Mesh.Reannounce(now)
	}
}

// noteCaller notes the announcement of a doctor, which will ask whether it came.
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

// rejoinEvery is how often a peer that is alone joins its group again. A switch that snoops IGMP forgets a membership after
// some minutes, unless a querier asks for it. The system reports a membership unasked only when it is new.
const rejoinEvery = 30 * time.Second

// rejoiner is a Multicast whose memberships can be renewed.
type rejoiner interface{ Rejoin() }

// RejoinWhileAlone joins the group again at each rejoinEvery, for as long as aloneSince returns what it returns now.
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
