//go:build unix

package compat_test

import (
	"bytes"
	"fmt"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/node"
)

// aGroupRemembersItsPeers has a small machine evict a job that a large one keeps, and a member at the small one stand by. After
// both machines have changed release, a new member there must stand by too, and one at the large machine must get the job.
func aGroupRemembersItsPeers(t *testing.T, writer, reader build) {
	large := newSaver(t, "large")
	large.start(t, writer.peer)
	small := newSaver(t, "small")
	small.flags = append(small.flags, "--retain-bytes", "1MiB")
	small.join(large)
	small.start(t, writer.peer)
	small.awaitLink(t)
	large.post(t, sale(0))
	newMember(t, large).read(t, writer, "--count", "1")
	large.post(t, sale(1))
	for range 3 * node.MinRetainBytes / pictureSize {
		large.post(t, node.Post{Topic: "camera", Text: bytes.Repeat([]byte("x"), pictureSize), Copies: 2})
	}
	kill := newMember(t, small).start(t, writer)
	small.awaitStandby(t, "large")
	small.awaitValueOnDisk(t, "/inquiry/")
	kill()
	small.stop(t)

	large.restartAs(t, reader)
	small.start(t, reader.peer)
	small.awaitLink(t)
	newMember(t, small).start(t, reader)
	small.awaitStandby(t, "large")
	if got := newMember(t, large).read(t, reader, "--count", "1"); got != "large [sales/1]: paid\n" {
		t.Errorf("the group continues with %q", got)
	}
}

const pictureSize = 32 << 10

// awaitStandby waits until the only member of the only group stands by for jobs at the named peer.
func (m *machine) awaitStandby(t *testing.T, peer string) {
	t.Helper()
	testkit.Succeeds(t, patience, "the member stands by", func() error {
		list, err := m.client.Readers(t.Context())
		if err == nil && (len(list) != 1 || len(list[0].Members) != 1 || list[0].Members[0].WaitsFor != peer) {
			err = fmt.Errorf("the readers are %+v", list)
		}
		return err
	})
}
