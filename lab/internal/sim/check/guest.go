package check

// guestsIn checks that no peer stays without a link only because it cannot be dialled.
func (p *play) guestsIn() bool { return p.within(wholeWithin+p.lossy(), p.w.ShutOut) }
