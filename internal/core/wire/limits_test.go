package wire

import (
	"math"
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"
	"time"
)

// The longest values there are.
var (
	longID      = ID(strings.Repeat("f", IDLen))
	longOrigin  = NewOrigin(longID, math.MaxUint64)
	longName    = strings.Repeat("n", MaxName)
	longContext = NewContext(rand.New(rand.NewPCG(1, 1)), true)
	longSlots   = Slots{MaxSlots, MaxSlots, MaxSlots, MaxSlots}
	longAddr    = netip.MustParseAddrPort("[fd00:ffff:ffff:ffff:ffff:ffff:ffff:ffff]:65535")
)

// Every frame fits its line with every field at its longest, so that an encoder that keeps the limits
// of lists keeps those of lines.
func TestLongestFramesFit(t *testing.T) {
	candidates := make([]Candidate, MaxCandidates)
	marks := make([]Mark, MaxMarks)
	for i := range candidates {
		candidates[i] = Candidate{longID, longName, longAddr, MaxSlots}
	}
	for i := range marks {
		marks[i] = Mark{MaxNumber, MaxSeq}
	}
	body := []byte(strings.Repeat("b", MaxBody))
	for _, buf := range [][]byte{
		AppendHello(nil, Hello{Version, longID, longName, 65535, longSlots, longID, MaxSeq, math.MaxInt64, PurposeUrgent, longContext}),
		AppendRefer(nil, Refer{ReasonHandshake, candidates}),
		AppendShuffle(nil, Shuffle{candidates}),
		AppendShuffleReply(nil, ShuffleReply{candidates}),
		AppendNamed(nil, Named{MaxNumber, longOrigin, longName}),
		AppendIHave(nil, marks),
		AppendGraft(nil, marks),
		AppendGap(nil, math.MaxInt64, marks[0]),
		AppendMsg(nil, &Msg{math.MaxInt64, math.MaxInt, longContext.Span, MaxNumber, MaxSeq, longContext, body, nil}),
	} {
		line, _, _ := strings.Cut(string(buf), "\n")
		if len(line)+1 > MaxLine {
			t.Errorf("a line of %d bytes: %s", len(line)+1, line)
		}
		if len(buf) > MaxFrame {
			t.Errorf("a frame of %d bytes: %s", len(buf), line)
		}
		var f Frame
		if n, err := Decode(buf, &f); n != len(buf) || err != nil {
			t.Errorf("%s: %v", line, err)
		}
	}
	a := AppendAnnouncement(nil, Announcement{longID, longName, 65535, longSlots, longID, MaxSeq, true, false, longContext})
	if len(a) > MaxAnnouncement {
		t.Errorf("an announcement of %d bytes", len(a))
	}
	t.Logf("the longest announcement has %d of %d bytes", len(a), MaxAnnouncement)
}

// What only grows too high is cut to its limit.
func TestEncodersCut(t *testing.T) {
	for _, test := range []struct{ got, want string }{
		{string(AppendPing(nil, Ping{0, Slots{-1, 256, math.MaxInt, 0}})), "PING 0 0/255 255/0\n"},
		{string(AppendMsg(nil, &Msg{Time: -time.Second, Hops: 1, Seq: 1})), "MSG 0 1 - 0 1 - 0\n\n"},
		{string(AppendMsg(nil, &Msg{Time: math.MaxInt64, Hops: 1 << 30, Seq: 1})), "MSG 999999999999 9999 - 0 1 - 0\n\n"},
		{string(AppendClock(nil, 1999*time.Microsecond)), "CLOCK 1\n"},
	} {
		if test.got != test.want {
			t.Errorf("got %q, want %q", test.got, test.want)
		}
	}
}

// Candidates that mean nothing to others are left out, and the rest is made canonical.
func TestCandidatesThatOthersCannotDial(t *testing.T) {
	var list []Candidate
	for _, addr := range []string{"0.0.0.0:49152", "239.1.2.3:49152", "10.0.0.1:0", "[::ffff:10.0.0.2]:49152", "[fe80::1%eth0]:49152"} {
		list = append(list, Candidate{ID: idA, Name: "p", Addr: netip.MustParseAddrPort(addr)})
	}
	list = append(list, Candidate{ID: idA, Name: "p"})
	got := string(AppendShuffleReply(nil, ShuffleReply{list}))
	want := "SHUFFLEREPLY " + idA + " p 10.0.0.2:49152 0 " + idA + " p [fe80::1]:49152 0\n"
	if got != want {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

// What no decoder would take is our bug.
func TestEncodersPanic(t *testing.T) {
	hello := Hello{Version: Version, ID: longID, Name: "p", Port: MinPort}
	with := func(change func(*Hello)) func() {
		h := hello
		change(&h)
		return func() { AppendHello(nil, h) }
	}
	AppendHello(nil, hello)
	named := func(n Named) func() { return func() { AppendNamed(nil, n) } }
	msg := func(m Msg) func() { return func() { AppendMsg(nil, &m) } }
	for what, f := range map[string]func(){
		"id":         with(func(h *Hello) { h.ID = "a" }),
		"root":       with(func(h *Hello) { h.Root = "a" }),
		"name":       with(func(h *Hello) { h.Name = "a b" }),
		"port":       with(func(h *Hello) { h.Port = 80 }),
		"purpose":    with(func(h *Hello) { h.Purpose = 9 }),
		"reason":     func() { AppendClose(nil, Close{"because"}) },
		"candidates": func() { AppendRefer(nil, Refer{ReasonFull, make([]Candidate, MaxCandidates+1)}) },
		"marks":      func() { AppendIHave(nil, make([]Mark, MaxMarks+1)) },
		"number":     func() { AppendGraft(nil, []Mark{{MaxNumber + 1, 1}}) },
		"origin":     named(Named{0, "o", "p"}),
		"no name":    named(Named{0, longOrigin, ""}),
		"hops":       msg(Msg{Seq: 1}),
		"seq":        msg(Msg{Hops: 1}),
		"high seq":   msg(Msg{Hops: 1, Seq: MaxSeq + 1}),
		"body":       msg(Msg{Hops: 1, Seq: 1, Body: make([]byte, MaxBody+1)}),
		"no frame":   func() { appendFrame(nil, &Frame{}) },
	} {
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("%s: no panic", what)
				}
			}()
			f()
		}()
	}
}

// A message costs the garbage collector nothing, in or out.
func TestMessagesDoNotAllocate(t *testing.T) {
	buf, out := sampleMsg(true), make([]byte, 0, 1024)
	var f Frame
	for what, call := range map[string]func(){
		"decode": func() {
			if n, _ := Decode(buf, &f); n == 0 {
				t.Fatal("not decoded")
			}
		},
		"decode a part": func() {
			if n, err := Decode(buf[:len(buf)-1], &f); n != 0 || err != nil {
				t.Fatal("decoded")
			}
		},
		"encode": func() {
			out = AppendMsg(out[:0], &Msg{Time: time.Second, Hops: 1, Span: longContext.Span, Seq: 2, Context: longContext, Body: buf})
		},
		"ping": func() { out = AppendPing(out[:0], Ping{7, longSlots}) },
	} {
		if n := testing.AllocsPerRun(100, call); n != 0 {
			t.Errorf("%s allocates %v times", what, n)
		}
	}
}
