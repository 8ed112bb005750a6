package quantity

// Deliveries counts one delivery for each message and each living peer that was running when the message was published.
// The live lab, scenarios and the simulator all get their reliability from it.
type Deliveries struct {
	Made    int
	Lost    int // not made, although no fault prevents them
	Expired int // not made, because the peer was partitioned for longer than the retention time
	Pending int // not made yet, because the peer is still partitioned
}

// Undelivered returns how many deliveries were not made, for any reason.
func (d Deliveries) Undelivered() int { return d.Lost + d.Expired + d.Pending }

// Reliability returns the share of deliveries that were made, or -1 if none were expected.
func (d Deliveries) Reliability() float64 {
	all := d.Made + d.Undelivered()
	if all == 0 {
		return -1
	}
	return float64(d.Made) / float64(all)
}
