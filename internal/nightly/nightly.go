// Package nightly lets a slow test skip itself. [Only] marks a test that runs only in `make
// nightly`, not in the checks before a merge. [Long] marks a test that `go test -short` skips.
package nightly

import (
	"os"
	"testing"
)

// On reports whether the nightly tests are enabled, which HEARSAY_NIGHTLY=1 does.
func On() bool { return os.Getenv("HEARSAY_NIGHTLY") == "1" }

// Only skips the test unless the nightly tests are enabled.
func Only(t testing.TB) {
	t.Helper()
	if !On() {
		t.Skip("it is in the nightly tier: set HEARSAY_NIGHTLY=1 to run it")
	}
}

// Long skips the test under `go test -short`. Use it for a test that takes seconds or runs other
// programs. The checks before a merge still run such a test.
func Long(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
}
