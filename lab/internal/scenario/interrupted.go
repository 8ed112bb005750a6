package scenario

import "slices"

// excuseUnderWay counts the deliveries that were still in flight when the run was interrupted as pending, not missing.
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

// refuted reports whether an incomplete run already fails an expectation, because a count exceeds its limit.
func (res *Result) refuted(e Expectation) bool {
	c, counts := e.claim.(*countClaim)
	return counts && res.Untold == 0 && c.tooMany(res)
}

// Failed reports whether an expectation failed. An interruption alone is not a failure.
func (v *Verdict) Failed() bool {
	if !v.Interrupted {
		return !v.OK
	}
	return slices.ContainsFunc(v.Expectations, func(o Outcome) bool { return !o.OK && o.Name != "steps" })
}
