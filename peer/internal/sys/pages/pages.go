// Package pages uses huge pages to speed up the first write to newly allocated memory.
//
// The kernel normally provides new memory in pages of 4 KiB, with one page fault each. In a virtual machine, these faults take
// longer than everything else that a peer does with a burst of messages. A huge page needs one system call for 2 MiB.
//
// Go's heap grows upward, so the next allocations lie in the same huge page. This package neither owns nor moves memory, and
// the garbage collector frees it as usual.
package pages

import (
	"time"
	"unsafe"
)

const (
	// hugeSize is the size of a huge page on systems with 4 KiB pages.
	hugeSize = 2 << 20
	// forgetAfter is how long a Grower may be idle before it forgets which huge pages it has
	// requested. By then, Go may have returned that memory to the kernel.
	forgetAfter = time.Second
)

// Grower backs the memory of a fast-growing log with huge pages. The zero value is ready to use. It is not safe for concurrent
// use.
type Grower struct {
	huge   map[uintptr]bool // the addresses of the requested huge pages; at most one per 2 MiB of heap
	lastAt time.Time
}

// Prepare requests huge pages for an empty buffer that is about to be filled. If the kernel has no huge page available, nothing
// changes.
func (g *Grower) Prepare(now time.Time, buf []byte) {
	if g.huge == nil || now.Sub(g.lastAt) > forgetAfter {
		g.huge = map[uintptr]bool{}
	}
	g.lastAt = now
	buf = buf[:cap(buf)]
	g.prepareAround(&buf[0])
	g.prepareAround(&buf[len(buf)-1])
}

// Asked returns how many huge pages g has requested since it was last idle for forgetAfter.
func (g *Grower) Asked() int { return len(g.huge) }

func (g *Grower) prepareAround(b *byte) {
	start := uintptr(unsafe.Pointer(b)) &^ (hugeSize - 1) //nolint:gosec // only the kernel gets the address
	if g.huge[start] {
		return
	}
	g.huge[start] = true
	*b = 0 // touch the range, because the kernel does not collapse one that has no page yet
	collapse(start)
}
