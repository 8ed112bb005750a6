package pages

import "golang.org/x/sys/unix"

// collapse replaces the 4 KiB pages in the 2 MiB range at start with one huge page that has the
// same content. It needs Linux 6.1. Unlike MADV_HUGEPAGE, it sets no lasting flag on the range, so
// memory that Go later returns to the kernel stays free.
//
// It uses RawSyscall. During an ordinary system call, Go's scheduler hands the processor to another
// thread and wakes its monitor thread (sysmon). That costs CPU time and gains nothing, because the
// event loop has to wait for the call anyway.
func collapse(start uintptr) {
	_, _, _ = unix.RawSyscall(unix.SYS_MADVISE, start, hugeSize, unix.MADV_COLLAPSE) // on failure, the small pages still work
}
