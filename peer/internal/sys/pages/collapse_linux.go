package pages

import "golang.org/x/sys/unix"

// collapse replaces the small pages from the address start with one huge page that has the same content. It needs Linux 6.1.
// Unlike MADV_HUGEPAGE, it sets no lasting flag on the range, so memory that Go later returns to the kernel stays free.
//
// The call is raw. During an ordinary one, Go's scheduler hands the processor to another thread and restarts its monitor. That
// gains nothing, since the event loop waits for the call either way, and the monitor takes processor time from a busy machine.
func collapse(start uintptr) {
	_, _, _ = unix.RawSyscall(unix.SYS_MADVISE, start, hugeSize, unix.MADV_COLLAPSE) // on failure, the small pages still work
}
