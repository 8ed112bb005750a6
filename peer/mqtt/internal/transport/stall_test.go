package transport

import (
	"net"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/internal/testkit"
)

func TestAClientHasTimeToReadWhatItsTCPHasAcknowledged(t *testing.T) {
	const hour = time.Hour
	for name, c := range map[string]struct {
		buffer, step uint64 // The client's TCP accepts a full buffer, and then a step at a time.
		perMinute    uint64
		gone         bool
		lasts        time.Duration
	}{
		"the slowest reader":            {buffer: 124 << 10, step: 124 << 10, perMinute: 64 << 10, lasts: hour},
		"the same with a larger buffer": {buffer: 2800 << 10, step: 311 << 10, perMinute: 64 << 10, lasts: hour},
		"a buffer of 6 MiB":             {buffer: 6 << 20, step: 636 << 10, perMinute: 128 << 10, lasts: hour},
		"a small buffer":                {buffer: 4 << 10, step: 4 << 10, perMinute: 64 << 10, lasts: hour},
		"no reader":                     {buffer: 124 << 10, step: 1, lasts: 130 * time.Second},
		"no reader, and a large buffer": {buffer: 6 << 20, step: 1, lasts: 312 * time.Second},
		"a host that is gone":           {buffer: 6 << 20, step: 1, gone: true, lasts: 62 * time.Second},
		"a system that counts no bytes": {step: 1, lasts: time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			stalled := make(chan struct{})
			w := stallWatch{stalled: func() { close(stalled) }, probe: func() (uint64, bool) {
				read := c.perMinute * uint64(time.Since(began).Seconds()) / 60
				return c.buffer + read/c.step*c.step, c.gone
			}}
			w.start()
			defer w.stop()
			select {
			case <-stalled:
			case <-time.After(hour):
			}
			if lasted := time.Since(began); lasted != c.lasts {
				t.Errorf("%s: the connection has lasted %v, want %v", name, lasted, c.lasts)
			}
		})
	}
}

func TestAnOutputCountsTheAcknowledgedBytesOfAWrappedSocket(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux reports acknowledged bytes")
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	raw, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = raw.Close() }()
	conn := new(ByteCounts).Watch(raw)
	var o Output
	o.Open(conn, conn, new(Traffic), func() {})
	if err := o.writeAll(make([]byte, 1000)); err != nil {
		t.Fatal(err)
	}
	testkit.Eventually(t, time.Minute, "the bytes are acknowledged", func() bool {
		count, gone := o.watch.probe()
		return count >= 1000 && !gone
	})
}
