// Package pages makes memory cheap to fill that a process touches for the first time.
//
// The kernel gives such memory one page of 4 KiB at a time, each by a fault. In a virtual machine that takes longer than all else
// that a peer does with a burst of messages. A huge page takes one call for 2 MiB.
//
// Go's heap grows upward, so what is allocated next lies in the same huge page. Nothing here owns or moves memory, and the
// collector frees it as usual.
package pages

import (
	"time"
	"unsafe"
)

const (
	// hugeSize is that of a huge page where pages have 4 KiB.
	hugeSize = 2 << 20
	// forgetAfter is the pause after which Go may have given memory back to the kernel.
	forgetAfter = time.Second
)

// Grower backs the memory of a fast-growing log with huge pages. The zero value is ready. It is for one goroutine at a time.
type Grower struct {
	huge   map[uintptr]bool // by address; at most one for each 2 MiB of the heap
	lastAt time.Time
}

// Prepare is called with an empty buffer that is about to be filled. Where the kernel has no huge page to give, nothing changes.
func (g *Grower) Prepare(now time.Time, buf []byte) {
	if g.huge == nil || now.Sub(g.lastAt) > forgetAfter {
		g.huge = map[uintptr]bool{}
	}
	g.lastAt = now
	buf = buf[:cap(buf)]
	g.prepareAround(&buf[0])
	g.prepareAround(&buf[len(buf)-1])
}

// Asked is how many huge pages it has asked for since the last pause.
func (g *Grower) Asked() int { return len(g.huge) }

func (g *Grower) prepareAround(b *byte) {
	start := uintptr(unsafe.Pointer(b)) &^ (hugeSize - 1) //nolint:gosec // only the kernel gets the address
	if g.huge[start] {
		return
	}
	g.huge[start] = true
	*b = 0 // the kernel passes over a range that has no page at all
	collapse(start)
}
