//go:build unix

package compat_test

import (
	"testing"

	"hearsay/internal/core/segment"
)

// aPaddedSegmentOpens has a peer of one release sync small messages one at a time, so that it pads
// its segment, and kills it. A peer of the other release must find all of them, and no damage.
func aPaddedSegmentOpens(t *testing.T, writer, reader build) {
	const sales = 40
	m := newLoneMachine(t)
	m.start(t, writer.peer)
	for number := range sales {
		post := sale(number)
		post.Copies = 1
		m.post(t, post)
	}
	m.kill(t)
	found, err := segment.ReadFolder(readOnlyDisk{path: m.dataFolder()}, func(string, *segment.Record) {})
	must(t, err)
	if found.Segments[len(found.Segments)-1].Torn == 0 {
		t.Skip("a peer pads its segments only on ext4, and the temporary folder is elsewhere")
	}

	output(t, reader.peer, "data", "check", m.dataFolder()) // It exits with 1 for damage.
	m.start(t, reader.peer)
	m.awaitAnswer(t)
	for number, got := range m.history(t, sales) {
		if want := sale(number).Topic; got.Topic != want {
			t.Fatalf("message %d has the topic %s, want %s", number, got.Topic, want)
		}
	}
}
