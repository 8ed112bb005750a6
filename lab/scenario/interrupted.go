package scenario

import "slices"

// excuseUnderWay counts as pending what was still on its way when the run was interrupted.
func (res *Result) excuseUnderWay() {
	for i := range res.Messages {
		f := &res.Messages[i]
		if f.Overdue {
			continue
		}
		f.Pending += f.Missing
		f.Owed -= f.Missing
		f.Missing = 0
		f.Lacking = nil
	}
}

// refuted reports whether a part of a run is enough to fail an expectation: a count is beyond its limit already.
func (res *Result) refuted(e Expectation) bool {
	c, counts := e.claim.(*countClaim)
	return counts && res.Untold == 0 && c.tooMany(res)
}

// Failed reports whether something did not come out as expected. An interruption alone is not such a thing.
func (v *Verdict) Failed() bool {
	if !v.Interrupted {
		return !v.OK
	}
	return slices.ContainsFunc(v.Expectations, func(o Outcome) bool { return !o.OK && o.Name != "steps" })
}
