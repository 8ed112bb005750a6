// Package machine says what this machine can hold of a simulation, and has it hold it well.
package machine

import (
	"fmt"
	"runtime"

	"github.com/docker/go-units"
	"github.com/shirou/gopsutil/v4/mem"
)

const (
	// PeerBytes is what a simulated peer takes. Measured with 10,000 peers when the last of them had just started.
	PeerBytes = 170 << 10
	// MessageBytes is what a peer keeps beside each message's text.
	MessageBytes = 150
)

// Enough refuses more than this machine can hold. Each peer keeps so many bytes of messages, and together runs go on side by
// side.
func Enough(peers, siphoners int, kept int64, together int) error {
	return EnoughFor(peers, siphoners, PeerBytes+kept, together)
}

// EnoughFor is Enough for peers that take so many bytes each, in all.
func EnoughFor(peers, siphoners int, each int64, together int) error {
	available, err := availableMemory()
	if err != nil {
		return nil // nobody knows; it may be enough
	}
	need := int64(peers+siphoners) * int64(together) * each
	if need <= available {
		return nil
	}
	what := fmt.Sprintf("--peers %d", peers)
	if siphoners > 0 {
		what += fmt.Sprintf(" and --unreachable %d", siphoners)
	}
	if together > 1 {
		what += fmt.Sprintf(" in each of %d runs side by side (--parallel)", together)
	}
	return fmt.Errorf("%s: they need about %s of memory, and %s are available: at most --peers %d", what,
		units.BytesSize(float64(need)), units.BytesSize(float64(available)), max(0, available/each/int64(together)-int64(siphoners)))
}

// availableMemory is what can be had without swapping.
func availableMemory() (int64, error) {
	m, err := mem.VirtualMemory()
	if err != nil {
		return 0, err
	}
	return limitedMemory(int64(m.Available)), nil
}

// RuntimeBytes is the memory that Go's runtime has from the system.
func RuntimeBytes() int64 {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.Sys - m.HeapReleased)
}
