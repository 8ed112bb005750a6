//go:build unix

package compat_test

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/node/nodetest"
)

// mqttRecordsOpen kills a peer of one release, which has a session and a client with a will. With that folder, a peer of the other
// release must publish the will and serve the session. A stop in good order would publish the will, so its record would
// not be needed.
func mqttRecordsOpen(t *testing.T, writer, reader build) {
	testkit.NeedTool(t, "mosquitto_sub", "mosquitto-clients")
	addr := nodetest.Addr(t)
	host, port, err := net.SplitHostPort(addr)
	must(t, err)
	flags := func(more ...string) []string { return slices.Concat([]string{"-h", host, "-p", port, "-q", "1"}, more) }
	m := newLoneMachine(t)
	m.flags = append(m.flags, "--mqtt", addr)
	publish := func(topic, text string) {
		testkit.Succeeds(t, patience, "the peer takes an MQTT message", func() error { return command("mosquitto_pub", flags("-t", topic, "-m", text)...).Run() })
	}

	m.start(t, writer.peer)
	publish("orders/0", "too early")
	output(t, "mosquitto_sub", flags("-c", "-i", "till", "-t", "orders/#", "-E", "-W", "60")...)
	publish("orders/1", "before")
	door := command("mosquitto_sub", flags("-i", "door", "-t", "unused", "--will-topic", "door/state", "--will-payload", "offline", "--will-retain")...)
	must(t, door.Start())
	endDoor := func() { _ = errors.Join(door.Process.Kill(), door.Wait()) }
	defer endDoor()
	m.awaitValueOnDisk(t, "orders/#")
	m.awaitValueOnDisk(t, "door/state")
	m.kill(t)
	endDoor() // or it would connect again

	m.start(t, reader.peer)
	publish("orders/2", "after")
	// The client asks for another topic, so only the stored filter brings the orders.
	if got := output(t, "mosquitto_sub", flags("-c", "-i", "till", "-t", "unused", "-C", "2", "-W", "60")...); string(got) != "before\nafter\n" {
		t.Errorf("the session has queued %q", got)
	}
	testkit.Succeeds(t, patience, "the will is published", func() error {
		kept, err := m.client.Values(t.Context(), "door/state")
		// A will that is only shown has no version.
		if err != nil || len(kept) != 1 || kept[0].Text != "offline" || kept[0].Version == "" {
			return fmt.Errorf("its topic has %+v (%v)", kept, err)
		}
		return nil
	})
}

// awaitValueOnDisk waits until a file of values has a text. No client is told when the record of its session or will is saved.
func (m *machine) awaitValueOnDisk(t *testing.T, text string) {
	t.Helper()
	testkit.Succeeds(t, patience, "a value with "+text+" is saved", func() error {
		paths, err := filepath.Glob(filepath.Join(m.dataFolder(), "values", "*.seg"))
		must(t, err)
		for _, path := range paths {
			if content, err := os.ReadFile(path); err == nil && bytes.Contains(content, []byte(text)) {
				return nil
			}
		}
		return fmt.Errorf("none of %q has it", paths)
	})
}
