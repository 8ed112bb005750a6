package journal

import "time"

// Reach says how far back the log goes, and how far it will.
type Reach struct {
	Oldest   time.Duration // the age of its oldest message; 0 if it has none
	Expected time.Duration // for how long it holds a message: the retention, or less if the traffic fills it sooner
}

// reach is [Log.Reach].
func (s *store) reach(present, retain time.Duration, memoryLimit int) Reach {
	oldest := min(present, s.memory.oldest())
	for o := range s.origins.all {
		if runs := o.stock.Runs; len(runs) > 0 {
			oldest = min(oldest, s.files.instant(runs[0].Oldest))
		}
	}
	bytes, limit := s.size(memoryLimit)
	r := Reach{Oldest: present - oldest, Expected: retain}
	if bytes < limit-limit/4 {
		return r
	}
	// A few old messages must not hide that the traffic has grown, so the newer half counts by itself too.
	byAll := float64(r.Oldest) * float64(limit) / float64(bytes)
	halfway := s.memory.followedBy(memoryLimit / 2)
	if s.files != nil {
		halfway = s.files.instant(s.files.catalog.Halfway)
	}
	byNewerHalf := 2 * float64(present-max(halfway, oldest))
	if lasts := time.Duration(max(min(byAll, byNewerHalf), 0)); lasts < retain-retain/8 {
		r.Expected = lasts
	}
	return r
}
