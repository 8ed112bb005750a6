package quantity

// Deliveries counts one delivery for each message and each living peer that was running when the message was published.
// The live lab, scenarios and the simulator all get their reliability from it.
type Deliveries struct {
	Made    int
	Lost    int // not made, though nothing is in the way
	Expired int // not made, since the peer was cut off for longer than peers keep messages
	Pending int // not made yet, since the peer is still cut off
}

// Undelivered is how many were not made, for any reason.
func (d Deliveries) Undelivered() int { return d.Lost + d.Expired + d.Pending }

// Reliability is the share that was made, or -1 if there are none.
func (d Deliveries) Reliability() float64 {
	all := d.Made + d.Undelivered()
	if all == 0 {
		return -1
	}
	return float64(d.Made) / float64(all)
}
