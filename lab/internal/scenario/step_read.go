package scenario

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"hearsay/lab/internal/fleet"
)

// readKind is the kind of a readStep.
const readKind = "read"

// readStep moves the scenario's reader to a peer.
type readStep struct{ peer int } // 0 is none

// everyPeer is the value of readStep.peer that puts a reader at each peer.
const everyPeer = -1

func readRead(r *reader, n *yaml.Node, kind string) action {
	if n.Value == "none" {
		return &readStep{}
	}
	if n.Value == "all" {
		return &readStep{everyPeer}
	}
	peer, err := strconv.Atoi(strings.TrimPrefix(n.Value, "peer-"))
	if err != nil || peer < 1 {
		r.fail(n.Line, kind+" does not name one peer", "write read: 3 to read at peer 3, read: all for a reader at each peer, or read: none to stop reading")
	}
	return &readStep{max(0, peer)}
}

func (s *readStep) String() string {
	if s.peer == 0 {
		return "stop reading"
	}
	if s.peer == everyPeer {
		return "read at each peer"
	}
	return fmt.Sprintf("read at peer-%d", s.peer)
}

func (s *readStep) check(c *checker) {
	if s.peer > 0 {
		c.exist(strconv.Itoa(s.peer))
	}
	c.readAll = c.readAll || s.peer == everyPeer
	c.readOne = c.readOne || s.peer > 0
	if s.peer != 0 && c.readAll && c.readOne {
		c.fail("a scenario has one reader that moves, or one at each peer, and not both", "write read: all in each step that reads, or in none")
	}
	c.read = c.read || s.peer != 0
	c.reading = s.peer != 0
}

func (s *readStep) do(ctx context.Context, r *run) error {
	r.say("%s", s)
	return r.readers.move(ctx, s.peer)
}

// readLine is the line of the first step that reads, or 0.
func (s *Scenario) readLine() int {
	if i := slices.IndexFunc(s.Steps, func(st Step) bool { return st.Kind == readKind }); i >= 0 {
		return s.Steps[i].Line
	}
	return 0
}

// canRead returns an error, as FILE:LINE: cause, if the fleet cannot run the scenario's read steps.
func (s *Scenario) canRead(f fleet.Fleet) error {
	_, can := f.(fleet.Readable)
	if line := s.readLine(); line > 0 && (!can || fleet.Foreign(f)) {
		return fleet.Cannot("%s:%d: a reader cannot resume at these peers; expect lost, which needs no reader", s.File, line)
	}
	return nil
}

// readerClaim is a scenario's limit on one of two counts. The kind "silent" counts messages that the reader lacks
// without a loss notice. The other kind counts gaps: the reader's loss notices that give no number of messages.
type readerClaim struct {
	kind string
	most int
}

func readReaderClaim(r *reader, n *yaml.Node, kind string) claim {
	c := &readerClaim{kind: kind}
	r.value(n, kind, whole{&c.most, 0, maxMessages})
	return c
}

func (c *readerClaim) want() string {
	if c.most == 0 {
		return "0"
	}
	return fmt.Sprintf("at most %d", c.most)
}

func (c *readerClaim) check(k *checker) {
	k.spoken()
	switch {
	case !k.read:
		k.fail("no step reads, so there is no reader to judge", "put read: 1 before the send")
	case !k.reading:
		k.fail("the reader does not read in the end, so it cannot be notified of what it missed", "put read: 1 after read: none")
	}
}

func (c *readerClaim) judge(res *Result) (string, bool) {
	a := res.Reader
	switch {
	case a == nil || a.Expected == 0:
		return "nothing was sent after the reader began", false
	case res.Untold > 0:
		return fmt.Sprintf("peers could not report %d events", res.Untold), false
	case a.Wrong != "":
		return a.Wrong, false
	case c.kind == "gaps":
		return fmt.Sprint(a.Gaps), a.Gaps <= uint64(c.most)
	}
	got := fmt.Sprintf("%d (read %d of %d; missed %d, gaps %d)", a.Silent, a.Read, a.Expected, a.Missed, a.Gaps)
	if a.Silent > c.most {
		got += ": " + a.First
	}
	return got, a.Silent <= c.most
}
