// Package nightly marks the tests that `make nightly` runs and a landing does not wait for, and those that -short leaves out.
package nightly

import (
	"os"
	"testing"
)

// On reports whether the nightly tier is running.
func On() bool { return os.Getenv("HEARSAY_NIGHTLY") == "1" }

// Only skips a test outside the nightly tier.
func Only(t testing.TB) {
	t.Helper()
	if !On() {
		t.Skip("it is in the nightly tier: set HEARSAY_NIGHTLY=1 to run it")
	}
}

// Long skips a test under -short: it takes seconds, or runs other programs. A landing runs it.
func Long(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
}
