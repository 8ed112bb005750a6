package framelog

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func ms(n int) time.Time { return time.UnixMilli(int64(n)) }

func numbers(w Window) (list []uint64) {
	for _, p := range w.Packets {
		list = append(list, p.Number)
	}
	return list
}

func TestAWriteIsCutIntoFrames(t *testing.T) {
	for data, want := range map[string]string{
		"CLOCK 5\nMSG 5 1 - 0 1 - 8\nPRUNE\nab\nMSG 5 1 - 0 2 - 1\nc\n": "CLOCK×1 MSG×2",
		"HEARSAY 3 and so on": "HEARSAY×1",
		"ORIGIN 0 00000000000000000000000000000000.1 keeps,1,1\n": "note×1",
		"NEWVERB 1\n":                         "NEWVERB×1",
		strings.Repeat("PRUNE\nFOLLOW\n", 10): strings.Repeat("PRUNE×1 FOLLOW×1 ", 5) + "PRUNE×1 more×9",
	} {
		var got []string
		for _, f := range split([]byte(data)) {
			got = append(got, fmt.Sprintf("%s×%d", f.Verb, f.Count))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q has %v, want %s", data, got, want)
		}
	}
}

func TestAWindowDoesNotKnowTheFuture(t *testing.T) {
	var l Log
	held := l.Sent(1, 2, []byte("PRUNE\n"), ms(10), ms(11))
	prompt := l.Sent(1, 3, []byte("FOLLOW\n"), ms(12), ms(13))
	l.Arrived(prompt, 3, ms(13))
	ping := l.Sent(2, 3, []byte("PONG 1\n"), ms(14), ms(16))
	l.Arrived(ping, 3, ms(16))
	l.Arrived(held, 2, ms(50))

	w := l.Window(15, 10, 12, Filter{})
	if !slices.Equal(numbers(w), []uint64{held, prompt, ping}) || w.InFlight != 1 || w.Before != 13 || w.After != 16 {
		t.Fatalf("at 15: %+v", w)
	}
	if len(w.Packets[0].Arrivals)+len(w.Packets[2].Arrivals) > 0 {
		t.Errorf("at 15 later arrivals are known: %+v", w)
	}
	if w := l.Window(50, 2, 12, Filter{}); !slices.Equal(numbers(w), []uint64{ping, held}) {
		t.Errorf("the last two at 50: %+v", w)
	}
	if w := l.Window(13, 10, 12, Filter{Skip: []string{"PONG"}}); w.After != 50 || w.Before != 0 {
		t.Errorf("a step does not pass over what is skipped: %+v", w)
	}
	if w := l.Window(50, 10, 12, Filter{Peers: []int{2}}); !slices.Equal(numbers(w), []uint64{ping, held}) {
		t.Errorf("of peer 2: %+v", w)
	}
}

func TestAPacketWaitsOnlyUntilItsConnectionEnds(t *testing.T) {
	var l Log
	l.Discarded(l.Sent(1, 2, []byte("PRUNE\n"), ms(10), ms(11)), ms(30))
	for at, want := range map[float64]float64{20: 0, 30: 30, 40: 30} {
		if got := l.Window(at, 10, 12, Filter{}).Packets[0].Discarded; got != want {
			t.Errorf("at %v the packet was discarded at %v, want %v", at, got, want)
		}
	}
}

func TestAPreludeArrivesWithItsFrame(t *testing.T) {
	var l Log
	clock := l.Sent(1, 2, []byte("CLOCK 5\n"), ms(10), ms(11))
	marks := l.Sent(1, 2, []byte("IHAVE\n"), ms(10), ms(12))
	prune := l.Sent(1, 2, []byte("PRUNE\n"), ms(10), ms(13))
	for i, ticket := range []uint64{clock, marks, prune} {
		l.Arrived(ticket, 2, ms(11+i))
	}
	w := l.Window(20, 10, 12, Filter{})
	if len(w.Packets) != 2 || len(w.Packets[0].Frames) != 2 || !slices.Equal(w.Packets[0].Arrivals, []Arrival{{2, 12}}) {
		t.Errorf("%+v", w)
	}
	if w := l.Window(20, 10, 12, Filter{Skip: []string{"IHAVE"}}); !slices.Equal(numbers(w), []uint64{prune}) {
		t.Errorf("a prelude is shown without its frame: %+v", w)
	}
}

func TestTheLogIsBoundedAndSaysSo(t *testing.T) {
	var l Log
	for i := 1; i <= maxPackets+1; i++ {
		l.Sent(1, 2, []byte("PRUNE\n"), ms(i), ms(i))
	}
	l.Arrived(1, 2, ms(maxPackets)) // of a packet that is no longer kept
	w := l.Window(maxPackets+1, 2, 12, Filter{})
	if len(l.packets) > maxPackets || w.Since != maxPackets/4+1 || !slices.Equal(numbers(w), []uint64{maxPackets, maxPackets + 1}) {
		t.Errorf("%d packets, %+v", len(l.packets), w)
	}
}
