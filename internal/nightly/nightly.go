// Package nightly marks the tests that `make nightly` runs, and that a landing does not wait for.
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
