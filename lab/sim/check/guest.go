package check

// guestsIn demands that no peer stays outside only because it cannot be dialled.
func (p *play) guestsIn() bool { return p.within(wholeWithin+p.lossy(), p.w.ShutOut) }
