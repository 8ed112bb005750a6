package overlay

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

// invent returns a candidate that nobody has ever heard of, at an address of its own.
func (c *talk) invent(i int) wire.Candidate {
	return wire.Candidate{ID: wire.NewID(c.o.rng), Name: "nobody", Addr: netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 9, byte(i >> 8), byte(i)}), 50000), Free: 255}
}

// count counts what the core did since it was last asked, by how it begins.
func (c *talk) count(what string) (n int) {
	for _, line := range c.said {
		if strings.HasPrefix(line, what) {
			n++
		}
	}
	c.said = nil
	return n
}

// A neighbor that names thousands of peers pushes out its own, and not those that another has named.
func TestNeighborsShareTheCandidates(t *testing.T) {
	c := newTalk(t, slots(1, 3))
	c.dials('n', 1)
	honest, liar := c.serves('o'), c.serves('p')
	c.says(honest, wire.AppendShuffleReply(nil, wire.ShuffleReply{Candidates: candidates('a', 'b', 'c', 'd', 'e', 'f')}))
	for i := range 1000 {
		c.says(liar, wire.AppendShuffleReply(nil, wire.ShuffleReply{Candidates: []wire.Candidate{c.invent(i)}}))
		if i%10 == 0 {
			c.alive(time.Second, 1, honest, liar)
		}
	}
	for _, who := range []byte("abcdef") {
		if c.knows(who) == nil {
			t.Errorf("%c was pushed out", who)
		}
	}
	if c.o.Stats().Limits["passive"] < 100 {
		t.Error("the table was never full: this proves nothing")
	}
}

// A neighbor that invents roots pushes out its own, so that the beacons of a dead root that still go round do not bring
// it back.
func TestNeighborsShareTheRoots(t *testing.T) {
	c := newTalk(t, slots(1, 3))
	c.dials('n', 1)
	liar := c.serves('p')
	c.says(1, beacon('a', 7))
	c.says(1, beacon('b', 7))
	for i := range 2 * maxSeen {
		c.says(liar, wire.AppendRoot(nil, wire.Root{ID: wire.NewID(c.o.rng), Seq: uint64(i) + 1}))
		if i%10 == 0 {
			c.alive(time.Second, 1, liar)
		}
	}
	if c.o.Stats().Limits["roots"] < 10 {
		t.Error("the table was never full: this proves nothing")
	}
	c.full, c.said = true, nil
	c.says(1, beacon('a', 7))
	c.says(1, beacon('b', 7))
	c.want("old beacons are still known")
}

// An address that only hearsay names is dialled a few times at first, then once a minute, however often it is named, and
// by whatever means.
func TestHearsayIsDialledRarely(t *testing.T) {
	victim := netip.MustParseAddrPort("10.8.8.8:50000")
	for what, name := range map[string]func(c *talk){
		"announcements": func(c *talk) {
			c.o.Heard(c.now, victim, &wire.Announcement{ID: wire.NewID(c.o.rng), Name: "nobody", Port: victim.Port(), Slots: wire.Slots{Links: 3, Serve: 6}, Seeking: true})
		},
		"one announcement": func(c *talk) {
			c.o.Heard(c.now, victim, &wire.Announcement{ID: id('x'), Name: "nobody", Port: victim.Port(), Slots: wire.Slots{Links: 3, Serve: 6}})
		},
		"other roots": func(c *talk) {
			c.o.Heard(c.now, victim, &wire.Announcement{ID: id('x'), Name: "nobody", Port: victim.Port(), Slots: wire.Slots{Out: 3, Links: 3, Serve: 6}, Root: wire.NewID(c.o.rng), RootSeq: 9})
		},
		"shuffles": func(c *talk) {
			k := c.invent(0)
			k.Addr = victim
			c.says(1, wire.AppendShuffleReply(nil, wire.ShuffleReply{Candidates: []wire.Candidate{k}}))
		},
	} {
		t.Run(what, func(t *testing.T) {
			c := newTalk(t, slots(3, 6))
			c.dials('n', 1)
			const minutes = 10
			for range minutes * 60 * 5 {
				name(c)
				c.hear()
				c.o.Alive(c.now, 1)
				c.pass(200 * time.Millisecond)
			}
			if n := c.count("dial " + hostName(victim)); n < minutes/2 || n > 8+2*minutes {
				t.Errorf("it was dialled %d times in %d minutes", n, minutes)
			}
		})
	}
}

// Whoever forges the source of a seeking announcement has each peer answer that address a few times a second at most, and
// does not keep us from answering others.
func TestForgedSeekersGetFewAnswers(t *testing.T) {
	c := newTalk(t, slots(1, 3))
	c.dials('n', 1)
	c.o.set(searchTimer, time.Hour)
	const seconds = 60
	others := 0
	for i := range seconds * 100 {
		c.o.Alive(c.now, 1)
		port := uint16(1024 + i%1000)
		from := netip.AddrPortFrom(netip.MustParseAddr("10.8.8.9"), port)
		c.o.Heard(c.now, from, &wire.Announcement{ID: wire.NewID(c.o.rng), Name: "nobody", Port: 50000, Slots: wire.Slots{Links: 3, Serve: 6}, Seeking: true})
		c.hear()
		if i%1000 == 999 {
			answered := c.count(fmt.Sprint("announce answer to ", string(rune(9))))
			if most := crowdBurst + 10*sourcePerSecond + 1; answered > most || i > 1000 && answered > 10*sourcePerSecond+1 {
				t.Fatalf("it was answered %d times in ten seconds", answered)
			}
			c.announced(byte('A'+i/1000), func(a *wire.Announcement) { a.Seeking, a.Slots.Out, a.Slots.In = true, 0, 0 })
			others += c.count("announce answer")
		}
		c.pass(10 * time.Millisecond)
	}
	if others == 0 {
		t.Error("nobody else was answered")
	}
}
