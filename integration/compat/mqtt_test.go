//go:build unix

package compat_test

import (
	"bytes"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/node/nodetest"
)

// mqttStateOpens has a peer of one release store a session with a queue, and a retained payload of several parts. A peer of the
// other release must serve both from that folder.
func mqttStateOpens(t *testing.T, writer, reader build) {
	testkit.NeedTool(t, "mosquitto_sub", "mosquitto-clients")
	addr := nodetest.Addr(t)
	host, port, err := net.SplitHostPort(addr)
	must(t, err)
	client := func(program string, args ...string) []byte {
		return output(t, program, slices.Concat([]string{"-h", host, "-p", port, "-q", "1"}, args)...)
	}
	subscribe := func(args ...string) []byte { return client("mosquitto_sub", append(args, "-W", "60")...) }
	m := newLoneMachine(t)
	m.flags = append(m.flags, "--mqtt", addr)
	start := func(program string) {
		m.start(t, program)
		testkit.Succeeds(t, patience, "the peer takes MQTT clients", func() error {
			return command("mosquitto_pub", "-h", host, "-p", port, "-q", "1", "-t", "probe", "-n").Run()
		})
	}
	firmware := make([]byte, 200_000)
	_, err = rand.NewChaCha8([32]byte{}).Read(firmware)
	must(t, err)
	firmwareFile := filepath.Join(m.dir, "firmware")
	must(t, os.WriteFile(firmwareFile, firmware, 0o600))

	start(writer.peer)
	subscribe("-c", "-i", "till", "-t", "orders/#", "-E")
	client("mosquitto_pub", "-t", "orders/1", "-m", "before")
	client("mosquitto_pub", "-t", "firmware", "-r", "-f", firmwareFile)
	m.stop(t)

	start(reader.peer)
	client("mosquitto_pub", "-t", "orders/2", "-m", "after")
	// The client asks for another topic, so only the stored filter brings the orders.
	if got := subscribe("-c", "-i", "till", "-t", "unused", "-C", "2"); string(got) != "before\nafter\n" {
		t.Errorf("the session has queued %q", got)
	}
	if got := subscribe("-t", "firmware", "-C", "1", "-N"); !bytes.Equal(got, firmware) {
		t.Errorf("the retained payload has changed: it has %d of %d bytes, and begins with %.40q", len(got), len(firmware), got)
	}
}
