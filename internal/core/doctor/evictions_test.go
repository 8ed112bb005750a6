package doctor

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestOnlyEvictionsThatRepeatAndLastAreAWarning(t *testing.T) {
	for _, c := range []struct {
		name         string
		peers, count int
		every        time.Duration
		out          bool
		repeated     uint64
		remedy       string
	}{
		{"a full peer among isolated ones", 12, 30, time.Second, false, 18, "--serve at this peer"},
		{"one of the isolated ones", 1, 5, 12 * time.Second, true, 4, "--serve at p0"},
		{"many newcomers, once each", 1000, 1000, time.Second, false, 0, ""},
		{"a crowded start", 3, 30, 100 * time.Millisecond, false, 27, ""},
		{"now and then", 1, 30, 5 * time.Minute, true, 0, ""},
	} {
		var e Evictions
		now := time.Unix(0, 0)
		for i := range c.count {
			now = now.Add(c.every)
			name := fmt.Sprint("p", i%c.peers)
			e.Evicted(now, wire.ID(name), name, c.out)
		}
		f, warns := e.Explain(now)
		if warns != (c.remedy != "") || !strings.Contains(f.Remedy, c.remedy) || e.Repeated != c.repeated || len(e.recent) > maxEvictions {
			t.Errorf("%s: %d repeat, and the finding is %+v", c.name, e.Repeated, f)
		}
		if f, warns := e.Explain(now.Add(evictionsWithin)); warns {
			t.Errorf("%s: at rest the warning stays: %+v", c.name, f)
		}
	}
}
