package pages

import "golang.org/x/sys/unix"

// collapse replaces the small pages from the address start with one huge page that has the same content. It needs Linux 6.1.
// Unlike MADV_HUGEPAGE, it sets no lasting flag on the range, so memory that Go later returns to the kernel stays free.
func collapse(start uintptr) {
	_, _, _ = unix.Syscall(unix.SYS_MADVISE, start, hugeSize, unix.MADV_COLLAPSE) // on failure, the small pages still work
}
