package shell

import "time"

// ComplainEvery limits how often one trouble is logged.
const ComplainEvery = time.Minute

// A Ration bounds how much of the log strangers fill: whoever can dial can send garbage as fast as it likes. What is not
// logged is counted all the same, by its reason, in Status.
type Ration struct {
	began  time.Time
	logged int // since then
	left   int // not logged since the last that was
}

// Take reports whether to log one more of so many, and how many were left out before it.
func (r *Ration) Take(now time.Time, most int) (ok bool, left int) {
	if now.Sub(r.began) >= ComplainEvery {
		r.began, r.logged = now, 0
	}
	if r.logged == most {
		r.left++
		return false, 0
	}
	r.logged++
	left, r.left = r.left, 0
	return true, left
}
