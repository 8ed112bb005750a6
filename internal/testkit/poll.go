package testkit

import (
	"testing"
	"time"
)

// The pause between two checks grows with the wait. So a short wait ends promptly, and a long one
// leaves the processor to the programs under test.
const (
	shortestPause = 5 * time.Millisecond
	longestPause  = 100 * time.Millisecond
)

// Poll waits until the condition holds, and reports whether it did so before the timeout. It checks
// at least once, and always on the caller's goroutine, so the condition may end the test.
func Poll(timeout time.Duration, holds func() bool) bool {
	begun := time.Now()
	for !holds() {
		waited := time.Since(begun)
		if waited >= timeout {
			return false
		}
		time.Sleep(min(max(waited/4, shortestPause), longestPause))
	}
	return true
}

// Eventually waits until the condition holds. After the timeout it fails the test.
func Eventually(t testing.TB, timeout time.Duration, what string, holds func() bool) {
	t.Helper()
	if !Poll(timeout, holds) {
		t.Fatalf("not within %v: %s", timeout, what)
	}
}

// Succeeds repeats an attempt until it returns nil. After the timeout it fails the test with the last error.
func Succeeds(t testing.TB, timeout time.Duration, what string, attempt func() error) {
	t.Helper()
	var err error
	succeeded := Poll(timeout, func() bool {
		err = attempt()
		return err == nil
	})
	if !succeeded {
		t.Fatalf("not within %v: %s: %v", timeout, what, err)
	}
}
