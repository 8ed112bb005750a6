package mesh

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/wire"
)

// phrases are what a hostile neighbor may say. It calls an honest publisher 0 and itself 1. %d is a number of a message.
// What the honest publisher would say next is missing: nobody could tell who said it.
var phrases = []string{
	"ORIGIN 0 0000000000000000000000000000000a.1 honest\n", "ORIGIN 1 0000000000000000000000000000000b.1 hostile\n", "CLOCK 5000000\n", "CLOCK 0\n",
	"MSG 5000000 1 - 0 1 - 4\nlate\n", "MSG 5000000 1 - 1 %d - 2\nhi\n", "MSG 0 1 - 1 %d - 2\nhi\n",
	"IHAVE\n", "IHAVE 0.%d\n", "IHAVE 1.%d 0.%d\n", "GRAFT\n", "GRAFT 0.%d\n", "GRAFT 1.%d\n", "PRUNE\n", "PRUNE\nPRUNE\n",
	"GAP 5000000 0.%d\n", "GAP 0 0.%d\n", "GAP 5000000 1.%d\n", "SKIP 5000000 0.%d\n", "SKIP 0 1.%d\n",
	"FLOOR 5000000 0.%d\n", "FLOOR 0 1.%d\n", "HISTORY\n", "HISTORY 0.%d\n", "OLD 0\n", "OLD 5000000\n", "MORE 0\n", "MORE 1\n", "DONE 0\n", "DONE 1\n",
	"PING %d 3/3 6/6\n", "PONG %d\n", "ROOT 00000000000000000000000000000000 %d 0\n", "ROOT 0000000000000000000000000000000a 7 %d\n",
	"SHUFFLE\n", "SHUFFLE 0000000000000000000000000000000a honest 10.0.0.1:50000 %d\n", "SHUFFLEREPLY\n",
	"WELCOME\n", dialled, "REFER full\n", "REFER full 0000000000000000000000000000000a honest 10.0.0.1:50000 %d\n", "CLOSE goodbye\n", "HELLO 3 0000000000000000000000000000000b hostile 50000 0/3 0/6 - 0 1 link -\n",
	notePrefix + "0 can,253,0\n", notePrefix + "0 can,%d,0\n",
}

// dialled has the hostile neighbor hang up, and the peer dial it.
const dialled = ""

// numbers are those of messages, beside small ones.
var numbers = []string{"9223372036854775807", "9223372036854775806", "1000000"}

// FuzzLink has a neighbor say any frames in any order, and leave and return, while another one publishes. The peer stays
// sound, and delivers what the other publishes once and in order.
func FuzzLink(f *testing.F) {
	f.Add([]byte{0, 0, 2, 0, 8, 0, 15, 0})               // the publisher's messages are said to be lost
	f.Add([]byte{0, 0, 2, 0, 8, 20, 10, 0, 13, 0, 7, 0}) // it grafts, prunes, and has all marks
	f.Add([]byte{1, 0, 2, 0, 5, 1, 5, 2, 31, 0, 6, 3})   // it talks, leaves and returns
	f.Add([]byte{0, 0, 2, 0, 18, 5, 4, 0, 16, 255, 22, 0})
	f.Add([]byte{28, 0, 32, 0, 27, 0, 27, 0, 0, 0, 2, 0, 4, 0}) // it is dialled, and welcomes the peer twice
	f.Fuzz(func(t *testing.T, script []byte) {
		script = script[:min(len(script), 500)]
		began := time.Unix(1e9, 0)
		now := began
		m := New(Config{
			ID: "0000000000000000000000000000000c", Epoch: 1, Name: "peer", Port: wire.MinPort, Links: 3, Serve: 18, Retain: time.Minute, RetainBytes: 1 << 20,
		}, now, rand.New(rand.NewPCG(1, 1)))
		heard, reader := 0, m.Log().Tail(false)
		say := func(c wire.Conn, text string) error {
			_, err := m.Receive(now, c, []byte(text), now)
			m.Effects()
			m.Done()
			if bad := m.Check(); bad != nil {
				t.Fatalf("after %q: %v", text, bad)
			}
			return err
		}
		dial := func(name, id string) wire.Conn {
			c := m.Accepted(now, netip.MustParseAddrPort("10.0.0.1:40000"))
			say(c, fmt.Sprintf("HELLO 3 0000000000000000000000000000000%s %s 50000 0/3 0/6 - 0 1 link -\n", id, name)+noteFrame(m.canNote()))
			return c
		}
		// lure announces the hostile neighbor, and lets the peer dial it, if it wants to.
		lure := func() wire.Conn {
			at := netip.MustParseAddrPort("10.0.0.2:50000")
			m.Heard(now, at, &wire.Announcement{ID: "0000000000000000000000000000000b", Name: "hostile", Port: at.Port(), Slots: wire.Slots{Serve: 6}})
			var c wire.Conn
			for _, e := range m.Effects().Overlay {
				if e.Action == overlay.Dial {
					c = e.Conn
				}
			}
			m.Done()
			if c == 0 {
				return dial("hostile", "b")
			}
			m.Opened(now, c, at)
			return c
		}
		honest, hostile := dial("honest", "a"), dial("hostile", "b")
		say(honest, "ORIGIN 0 0000000000000000000000000000000a.1 honest\nCLOCK 5000000\n")
		for said := 1; ; said++ {
			if err := say(honest, fmt.Sprintf("MSG %d 1 - 0 %d - 5\nhello\n", 5_000_000+now.Sub(began).Milliseconds(), said)); err != nil {
				t.Fatal(err)
			}
			for _, got := range m.Log().Read(&reader, nil, 1000) {
				if got.Name == "honest" {
					if heard++; got.Seq != uint64(heard) || string(got.Text) != "hello" {
						t.Fatalf("message %d is number %d, %q", heard, got.Seq, got.Text)
					}
				}
			}
			if heard != said {
				t.Fatalf("%d of %d messages were delivered", heard, said)
			}
			if len(script) < 2 {
				return
			}
			number := fmt.Sprint(script[1] >> 2)
			if i := int(script[1]) - 253; i >= 0 {
				number = numbers[i]
			}
			switch phrase := phrases[int(script[0])%len(phrases)]; {
			case phrase == dialled:
				m.Closed(now, hostile, wire.ReasonEOF)
				hostile = lure()
			case say(hostile, strings.ReplaceAll(phrase, "%d", number)) != nil:
				hostile = dial("hostile", "b")
			}
			now = now.Add(time.Duration(script[1]&3) * 100 * time.Millisecond)
			m.Advance(now)
			script = script[2:]
		}
	})
}
