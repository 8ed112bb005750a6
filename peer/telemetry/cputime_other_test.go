//go:build !unix

package telemetry

import (
	"testing"
	"time"
)

func processorTime(b *testing.B) time.Duration {
	b.Skip("it measures processor time with getrusage, which this system lacks")
	return 0
}
