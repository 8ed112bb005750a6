package fleet

import "fmt"

// Broadcast is how peers spread messages.
type Broadcast string

const (
	Plumtree Broadcast = "plumtree" // along a tree; the other links only announce messages
	Flood    Broadcast = "flood"    // over every link
)

// BroadcastFlag is the key in Config.Flags that selects the Broadcast. Only simulated peers support it.
const BroadcastFlag = "broadcast"

// UnmarshalText accepts plumtree and flood.
func (b *Broadcast) UnmarshalText(text []byte) error {
	read := Broadcast(text)
	if read != Plumtree && read != Flood {
		return fmt.Errorf("%.40q is not a broadcast mode: write it as %s or %s", text, Plumtree, Flood)
	}
	*b = read
	return nil
}

// Broadcaster is a fleet whose peers can change how they spread messages while they run.
type Broadcaster interface {
	Broadcast() Broadcast
	SetBroadcast(Broadcast)
}

// ErrOneBroadcast is returned when a fleet cannot switch between flooding and Plumtree. It matches ErrCannot.
var ErrOneBroadcast = Cannot("only simulated peers can choose between flooding and the tree: use --engine sim")
