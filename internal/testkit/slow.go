package testkit

import (
	"os"
	"testing"
)

// SlowReason is the message with which [Slow] skips a test.
const SlowReason = "it is slow: run `make test SLOW=1`"

// Slow skips the test in `make test`, which sets HEARSAY_TEST_QUICK. A plain `go test` runs it, and
// so does .ci/run, in further steps. Call it in the Test function itself, where .ci/gotest looks for it.
func Slow(t testing.TB) {
	t.Helper()
	if os.Getenv("HEARSAY_TEST_QUICK") != "" {
		t.Skip(SlowReason)
	}
}
