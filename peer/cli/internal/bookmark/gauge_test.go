package bookmark

import (
	"math/rand/v2"
	"testing"
	"time"
)

func TestTheGaugeIsNeverAheadAndIsExactIfItSeesEveryStep(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		seesAll := seed%2 == 0
		var g gauge
		var content []int64 // 1 for each of our bytes, and 0 for another writer's
		var written, gone int64
		for range 300 {
			size, action := 1+random.IntN(20), random.Int64N(3)
			for ; size > 0; size-- {
				if action < 2 {
					content = append(content, action)
					written += action
				} else if len(content) > 0 {
					gone += content[0]
					content = content[1:]
				}
			}
			if seesAll || random.IntN(3) == 0 {
				g.look(time.Time{}, written, int64(len(content)))
			}
			if g.gone > gone || seesAll && g.gone != gone {
				t.Fatalf("seed %d: %d bytes have left, and the gauge says %d", seed, gone, g.gone)
			}
		}
	}
}
