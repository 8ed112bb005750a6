package plumtree

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// talk is a conversation with one Tree: say something, and state what it should answer. Its neighbors are the
// links 1, 2, 3, ..., and other origins are called a, b, c, ...; the tree's own is s. A mark is written a.5.
// ORIGIN, CLOCK and DONE are said and heard where they belong, and are not written.
type talk struct {
	t        fataler
	tree     *Tree
	now      time.Time
	reader   journal.Reader
	said     []string        // answers not yet asked for
	names    map[[2]int]byte // the tree's numbers for origins, by link
	last     map[byte]uint64 // delivered
	done     bool            // by the last DONE
	caughtUp []string        // what catch-ups came to
	events   []Event
	fooled   bool // its neighbors may claim messages in its own name
}

func newTalk(t fataler, links int, change ...func(*Config)) *talk {
	cfg := Config{Self: letter('s'), Name: "self", Started: time.Unix(1e9, 0), Retain: 10 * time.Minute, RetainBytes: 1 << 20}
	for _, f := range change {
		f(&cfg)
	}
	c := &talk{t: t, tree: New(cfg, rand.New(rand.NewPCG(1, 2))), now: cfg.Started.Add(time.Minute - liveFirst), names: map[[2]int]byte{}, last: map[byte]uint64{}}
	c.reader = c.tree.log.Tail(false)
	for i := range links {
		c.up(i+1, time.Hour)
		c.want("a link begins with all marks", fmt.Sprintf("%d IHAVE", i+1))
		c.say(i+1, "IHAVE")
		c.say(i+1, "FOLLOW")
		c.said = nil
	}
	c.wait(liveFirst)
	return c
}

// letter is the origin that is called by a letter.
func letter(c byte) wire.Origin {
	return wire.NewOrigin(wire.ID(strings.Repeat(fmt.Sprintf("%02x", c), wire.IDLen/2)), 1)
}

// up brings a link up; its far side has yet to say what it has.
func (c *talk) up(link int, uptime time.Duration) {
	c.t.Helper()
	c.tree.LinkUp(c.now, wire.Conn(link), uptime)
	c.hear()
	for o := byte('a'); o <= 's'; o++ {
		c.bytes(link, wire.AppendNamed(nil, wire.Named{Number: int(o - 'a'), Origin: letter(o), Name: "peer-" + string(o)}))
	}
	c.bytes(link, wire.AppendClock(nil, c.clock(0)))
}

// clock is what the clocks of all neighbors showed some time ago. By it they keep messages for longer than the tree does.
func (c *talk) clock(age time.Duration) time.Duration {
	return max(0, c.now.Add(-age).Sub(c.tree.cfg.Started)+2*time.Hour)
}

// follow says which link leads to the root; 0 is none.
func (c *talk) follow(link int) {
	c.tree.Follow(c.now, wire.Conn(link))
	c.hear()
}

func (c *talk) down(link int) {
	c.tree.LinkDown(c.now, wire.Conn(link))
	c.hear()
}

func (c *talk) full(link int, full bool) {
	c.tree.Full(c.now, wire.Conn(link), full)
	c.hear()
}

// wait lets time pass, with all that becomes due meanwhile.
func (c *talk) wait(d time.Duration) {
	for end := c.now.Add(d); ; {
		next := c.tree.Deadline()
		if next.IsZero() || next.After(end) {
			c.now = end
			return
		}
		if next.After(c.now) {
			c.now = next
		}
		c.tree.Advance(c.now)
		c.hear()
	}
}

// msg sends a message of an origin on a link, published some time ago. Its text is its name, as in a5.
func (c *talk) msg(link int, origin byte, seq uint64, age time.Duration) {
	c.t.Helper()
	c.msgOver(1, link, origin, seq, age)
}

// msgOver is msg for a message that has come over a number of links.
func (c *talk) msgOver(hops, link int, origin byte, seq uint64, age time.Duration) {
	c.t.Helper()
	c.bytes(link, wire.AppendMsg(nil, &wire.Msg{Time: c.clock(age), Hops: hops, Number: int(origin - 'a'), Seq: seq, Body: fmt.Appendf(nil, "%c%d", origin, seq)}))
}

// old sends a message as history. The one before it was published a second earlier.
func (c *talk) old(link int, origin byte, seq uint64, age time.Duration) {
	c.t.Helper()
	c.bytes(link, wire.AppendOld(nil, c.clock(age+time.Second)))
	c.msg(link, origin, seq, age)
}

// more ends a slice of history.
func (c *talk) more(link int, more bool) {
	c.t.Helper()
	c.bytes(link, wire.AppendMore(nil, more))
}

// say sends a frame that is written VERB [AGE] MARKS.
func (c *talk) say(link int, line string) {
	c.t.Helper()
	words := strings.Fields(line)
	for i, w := range words {
		if age, err := time.ParseDuration(w); err == nil && i == 1 {
			words[i] = fmt.Sprint(c.clock(age).Milliseconds())
		} else if i > 0 {
			words[i] = fmt.Sprint(int(w[0]-'a'), w[1:])
		}
	}
	c.bytes(link, []byte(strings.Join(words, " ")+"\n"))
}

func (c *talk) hold(link, hops int) {
	c.t.Helper()
	c.bytes(link, wire.AppendHold(nil, hops))
}

func (c *talk) bytes(link int, b []byte) {
	c.t.Helper()
	var f wire.Frame
	if n, err := wire.Decode(b, &f); n != len(b) || err != nil {
		c.t.Fatalf("%q: %v", b, err)
	}
	if reason := c.tree.Receive(c.now, wire.Conn(link), &f, c.now); reason != "" {
		c.said = append(c.said, "break "+string(reason))
	}
	c.hear()
}

func (c *talk) publish(text string) error {
	err := c.tree.Publish(c.now, []byte(text), wire.Context{})
	c.hear()
	return err
}

// hear takes what the tree answers and delivers.
func (c *talk) hear() {
	c.t.Helper()
	if c.fooled {
		c.tree.fork.found = nil // It rightly takes such a claim for a fork.
	}
	if err := c.tree.Check(); err != nil {
		c.t.Fatalf("%v", err)
	}
	for {
		e := c.tree.Effects()
		for _, s := range e.Sends {
			if c.tree.link(s.Conn) == nil {
				c.t.Fatalf("sent on %d, which is down", s.Conn)
			}
			for b := s.Frames; len(b) > 0; {
				var f wire.Frame
				n, err := wire.Decode(b, &f)
				if err != nil || n == 0 {
					c.t.Fatalf("sent %q on %d: %v", b, s.Conn, err)
				}
				b = b[n:]
				c.heard(int(s.Conn), &f)
			}
		}
		c.events = append(c.events, e.Events...)
		for _, v := range e.Events {
			switch v.Kind {
			case Lost:
				c.said = append(c.said, fmt.Sprintf("lost %d to %d", v.From, v.Seq))
			case CaughtUp:
				c.caughtUp = append(c.caughtUp, fmt.Sprintf("%d of %d on %d", v.Got, v.Asked, v.Conn))
			}
		}
		read := c.tree.log.Read(&c.reader, nil, 1<<30)
		for _, m := range read {
			o := m.Name[len(m.Name)-1]
			if m.Seq <= c.last[o] || o == 's' {
				c.t.Fatalf("%c%d is delivered after %c%d", o, m.Seq, o, c.last[o])
			}
			c.last[o] = m.Seq
			c.said = append(c.said, "deliver "+string(m.Text))
		}
		if len(e.Sends)+len(e.Events)+len(read) == 0 {
			return
		}
	}
}

// heard puts a frame in words.
func (c *talk) heard(link int, f *wire.Frame) {
	if _, isNote := f.Note(); isNote {
		return
	}
	switch f.Verb {
	case wire.VerbOrigin:
		n := f.Control.(*wire.Named)
		var b [1]byte
		fmt.Sscanf(string(n.Origin[:2]), "%02x", &b[0])
		c.names[[2]int{link, n.Number}] = b[0]
	case wire.VerbMsg:
		c.said = append(c.said, fmt.Sprintf("%d MSG %s", link, f.Msg.Body))
	case wire.VerbClock:
	case wire.VerbDone:
		c.done = f.Flag
	case wire.VerbMore:
		c.said = append(c.said, fmt.Sprint(link, " MORE ", f.Flag))
	case wire.VerbHold:
		c.said = append(c.said, fmt.Sprint(link, " HOLD ", f.Hops))
	default:
		s := fmt.Sprint(link, " ", f.Verb)
		for _, m := range f.Marks {
			s += fmt.Sprintf(" %c.%d", c.names[[2]int{link, m.Number}], m.Seq)
		}
		c.said = append(c.said, s)
	}
}

// want states what it should have answered since the last want, in whatever order.
func (c *talk) want(why string, answers ...string) {
	c.t.Helper()
	got := c.said
	c.said = nil
	slices.Sort(got)
	slices.Sort(answers)
	if !slices.Equal(got, answers) {
		c.t.Fatalf("%s:\n got %q\nwant %q", why, got, answers)
	}
}

// saw reports whether an answer since the last want begins with a text.
func (c *talk) saw(prefix string) bool {
	return slices.ContainsFunc(c.said, func(s string) bool { return strings.HasPrefix(s, prefix) })
}
