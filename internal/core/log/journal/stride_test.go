package journal

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestAStrideAdvancesAPositionAsItsMessagesDo(t *testing.T) {
	for seed := range uint64(50) {
		random := rand.New(rand.NewPCG(seed, 0))
		p := firstPeer(t)
		c := p.tail().narrow(false, "mine")
		c.next()
		start := c.position.String()
		stepwise, err := ParsePosition(start)
		if err != nil {
			t.Fatal(err)
		}
		atOnce, _ := ParsePosition(start) // The same text was just parsed.

		var whole, half Stride
		logged := 0
		for range 40 {
			origin := []wire.Origin{anna, ben, self, flash}[random.IntN(4)]
			topic := "mine"
			if origin == ben || random.IntN(3) == 0 { // Only checkpoints tell the position of ben.
				topic = "other"
			}
			p.send(origin, wire.Head{Topic: topic}, "text")
			p.wait(time.Second)
			for _, m := range p.Read(&c.reader, nil, math.MaxInt) {
				m.early = random.IntN(3) == 0
				if !m.Transient {
					stepwise.Advance(&m)
					logged++
				}
				half.Add(&m)
			}
			if random.IntN(5) == 0 {
				whole.Append(&half)
				half = Stride{}
			}
		}
		whole.Append(&half)
		whole.Advance(&atOnce)
		stepwise.sort()
		atOnce.sort()
		if got, want := atOnce.String(), stepwise.String(); got != want || !atOnce.complete.Equal(stepwise.complete) {
			t.Errorf("seed %d: the position is %+v, want %+v", seed, atOnce, stepwise)
		}
		if whole.Len() != logged || len(whole.marks) > 3 {
			t.Errorf("seed %d: it has %d messages in %d marks, want %d messages", seed, whole.Len(), len(whole.marks), logged)
		}
	}
}
