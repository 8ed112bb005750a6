//go:build unix

package compat_test

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"slices"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/node/nodetest"
)

// mqttCrossesReleases moves a session from a peer of one release to one of the other and back, and then kills the latter under a
// client.
func mqttCrossesReleases(t *testing.T, dies, survives build) {
	testkit.NeedTool(t, "mosquitto_sub", "mosquitto-clients")
	mesh := newMesh(t, "")[:2]
	var flags [2][]string
	for i, program := range []string{survives.peer, dies.peer} {
		addr := nodetest.Addr(t)
		host, port, err := net.SplitHostPort(addr)
		must(t, err)
		flags[i] = []string{"-h", host, "-p", port, "-q", "1"}
		mesh[i].flags = append(mesh[i].flags, "--mqtt", addr)
		mesh[i].start(t, program)
		testkit.Succeeds(t, patience, "the peer takes MQTT clients", func() error { return command("mosquitto_pub", append(flags[i], "-t", "probe", "-n")...).Run() })
	}
	awaitOutput := func(at int, want string, args ...string) {
		t.Helper()
		testkit.Succeeds(t, patience, fmt.Sprint(args, " has ", want), func() error {
			if got, _ := command(survives.peer, append(args, "--via", mesh[at].apiAddr)...).CombinedOutput(); !bytes.Contains(got, []byte(want)) {
				return fmt.Errorf("it has %q", got)
			}
			return nil
		})
	}
	session := []string{"-c", "-i", "till", "-W", "60"}
	for at, filter := range []string{"from-first", "from-second"} {
		output(t, "mosquitto_sub", slices.Concat(flags[at], session, []string{"-t", filter, "-E"})...)
		awaitOutput(1-at, filter, "get", "$hearsay/client/+/+")
		output(t, "mosquitto_pub", append(flags[at], "-t", filter, "-m", filter)...)
		// The other filter's message may come again.
		others := []string{"-t", "unused", "-T", []string{"from-second", "from-first"}[at], "-C", "1"}
		if got := output(t, "mosquitto_sub", slices.Concat(flags[1-at], session, others)...); string(got) != filter+"\n" {
			t.Errorf("the session has queued %q for %s", got, filter)
		}
	}

	door := command("mosquitto_sub", append(flags[1], "-i", "door", "-t", "unused", "--will-topic", "state", "--will-payload", "offline", "--will-retain")...)
	must(t, door.Start())
	defer func() { _ = errors.Join(door.Process.Kill(), door.Wait()) }()
	awaitOutput(0, "mqtt/door", "who")
	must(t, mesh[1].process.Process.Kill())
	awaitOutput(0, "offline", "get", "state")
}
