package wire

import "strings"

// The epoch of a one-shot sender, such as `send --once`, begins with a fixed tag. So each peer
// recognizes such an origin, also on its disk and if a release that knows no tag has relayed it.
// One other run in 16 million draws the tag by chance, and is then evicted like a sender.
const (
	oneShotTag    = 0x5e4de7
	oneShotPrefix = ".5e4de7" // This is how an Origin shows the tag.
	oneShotBits   = 40        // This many bits of the epoch remain random.
)

// OneShotEpoch turns a random epoch into that of a one-shot sender.
func OneShotEpoch(random uint64) uint64 { return oneShotTag<<oneShotBits | random&(1<<oneShotBits-1) }

// IsOneShot reports whether the epoch of o is from OneShotEpoch.
func (o Origin) IsOneShot() bool {
	return len(o) == maxOrigin && strings.HasPrefix(string(o[IDLen:]), oneShotPrefix)
}
