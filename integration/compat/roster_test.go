//go:build unix

package compat_test

import (
	"fmt"
	"testing"
	"time"

	"hearsay/peer/node"
)

// machineRecordsOpen has a peer of one release miss a machine. With that folder, a peer of the other release must still miss it, since
// the same time. When the machine returns with the first release, it must take the mark off its record.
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

	till.start(t, writer.peer)
	till.awaitLink(t)
	eventually(t, "a read by time is complete again", func() error {
		return command(reader.peer, "listen", "--via", office.apiAddr, "--history", "--until", "now", "--require-complete").Run()
	})
}

// awaitMissing waits until the peer lists one machine as missing, and knows since when.
func (m *machine) awaitMissing(t *testing.T, name string) (missing node.MissingMember) {
	t.Helper()
	eventually(t, m.name+" misses "+name, func() error {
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
