//go:build unix

package compat_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"hearsay/internal/testkit"
	"hearsay/peer/node"
	"hearsay/peer/node/nodetest"
)

// machineRecordsOpen has a peer of one release miss a machine. With that folder, a peer of the other release must still miss it, since
// the same time. When the machine returns upgraded, it must take the mark off its record.
func machineRecordsOpen(t *testing.T, writer, reader build) {
	office := newSaver(t, "office")
	office.start(t, writer.peer)
	till := newSaver(t, "till")
	till.join(office)
	till.start(t, writer.peer)
	office.awaitValueOnDisk(t, "$hearsay/member/till")
	till.kill(t)
	before := office.awaitMissing(t, "till")
	office.stop(t)

	office.start(t, reader.peer)
	after := office.awaitMissing(t, "till")
	if after.Addr != before.Addr || after.Release != before.Release || after.AwayMS < before.AwayMS {
		t.Errorf("the peer misses %+v, and the earlier one missed %+v", after, before)
	}

	till.start(t, reader.peer)
	till.awaitLink(t)
	office.awaitCompleteRead(t, reader)
}

// aDistantMachineAnswers has a peer of today read by time with one link, beside two machines of the release. So one of those is no
// neighbor, and the read is complete only if that one answers today's call.
func aDistantMachineAnswers(t *testing.T, old, current build) {
	office := newSaver(t, "office")
	office.start(t, old.peer)
	till := newSaver(t, "till")
	till.join(office)
	till.start(t, old.peer)
	laptop := newSaver(t, "laptop")
	laptop.join(office)
	// The others cannot dial the address that it advertises.
	laptop.flags = append(laptop.flags, "--links", "1", "--advertise", nodetest.Addr(t))
	laptop.start(t, current.peer)
	laptop.awaitValueOnDisk(t, "$hearsay/member/office")
	laptop.awaitValueOnDisk(t, "$hearsay/member/till")
	laptop.awaitCompleteRead(t, current)
	printed, err := laptop.client.Status(t.Context())
	must(t, err)
	var status struct{ Links []json.RawMessage }
	must(t, json.Unmarshal(printed, &status))
	if len(status.Links) != 1 {
		t.Errorf("the laptop has %d links, so no machine was distant", len(status.Links))
	}
}

// awaitCompleteRead waits until a read by time at the machine's peer has no warning.
func (m *machine) awaitCompleteRead(t *testing.T, commands build) {
	t.Helper()
	testkit.Succeeds(t, patience, "a read by time at "+m.name+" is complete", func() error {
		printed, err := command(commands.peer, "listen", "--via", m.apiAddr, "--history", "--until", "now", "--require-complete").CombinedOutput()
		if err != nil {
			return fmt.Errorf("%w: %s", err, printed)
		}
		return nil
	})
}

// awaitMissing waits until the peer lists one machine as missing, and knows since when.
func (m *machine) awaitMissing(t *testing.T, name string) (missing node.MissingMember) {
	t.Helper()
	testkit.Succeeds(t, patience, m.name+" misses "+name, func() error {
		list, err := m.client.Members(t.Context(), 200*time.Millisecond)
		if err != nil {
			return err
		}
		if len(list.Missing) != 1 || list.Missing[0].Name != name || list.Missing[0].AwayMS == 0 {
			return fmt.Errorf("it misses %+v", list.Missing)
		}
		missing = list.Missing[0]
		return nil
	})
	return missing
}
