package pages

import "golang.org/x/sys/unix"

// collapse has one huge page take the place of the small ones from an address on, with the same content. It needs Linux 6.1.
// Unlike MADV_HUGEPAGE it leaves no mark on the range, so memory that Go gives back later stays free.
func collapse(start uintptr) {
	_, _, _ = unix.Syscall(unix.SYS_MADVISE, start, hugeSize, unix.MADV_COLLAPSE) // small pages work too
}
