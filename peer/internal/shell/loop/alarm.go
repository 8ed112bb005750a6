package loop

import (
	"time"

	"hearsay/peer/internal/sys/timerfd"
)

const (
	// shortWait is the longest wait for which the runtime's timer is always used. Such waits occur in
	// a busy process, which looks at that timer more often than at its files.
	shortWait = 2 * time.Millisecond
	// lateBy is how late the kernel's timer may ring. The runtime's is up to a millisecond late.
	lateBy = 200 * time.Microsecond
)

// alarm ends the loop's wait for input. It may also ring in vain. Only a turn may use it.
type alarm struct {
	timer   *time.Timer
	running bool // timer may be running

	kernel   *timerfd.Timer // nil unless UseKernelTimer has succeeded
	kernelAt time.Time      // when kernel rings
}

// UseKernelTimer makes the loop wait with a timer that is cheaper to postpone, if the system has one.
// That timer ignores the virtual time of tests. Call it just before Run.
func (l *Loop) UseKernelTimer() {
	kernel, err := timerfd.Open()
	if err != nil {
		return // The runtime's timer does the same work.
	}
	l.alarm.kernel = kernel
	l.Go(func() { kernel.Run(l.turnSoon) })
}

// turnSoon runs a turn without input, on this goroutine if the loop is idle.
func (l *Loop) turnSoon() {
	if !l.Try(func(time.Time) {}) {
		l.Wake()
	}
}

func (a *alarm) set(wait time.Duration) {
	if a.kernel == nil || wait <= shortWait || !a.setKernel(wait) {
		// Never use 0: a timer that is already due when it is set crashes the race detector in a synctest bubble (Go 1.26).
		a.timer.Reset(max(time.Nanosecond, wait))
		a.running = true
	} else if a.running {
		a.timer.Stop()
		a.running = false
	}
}

// setKernel saves the system call if the timer rings in the last quarter of the wait anyway.
func (a *alarm) setKernel(wait time.Duration) (ok bool) {
	left := time.Until(a.kernelAt)
	if wait-wait/4 <= left && left <= wait+lateBy {
		return true
	}
	at := time.Now().Add(wait)
	if a.kernel.Set(wait) != nil {
		return false
	}
	a.kernelAt = at
	return true
}

func (a *alarm) close() {
	a.timer.Stop()
	if a.kernel != nil {
		a.kernel.Close()
	}
}
