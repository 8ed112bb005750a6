package nemesis_test

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"hearsay/internal/testkit"
)

// lostWithThePublisher has a publisher write before and during a partition, and destroys its folder at its last answer. All
// peers are killed then. It returns the acknowledged topics that no peer has afterwards.
func lostWithThePublisher(t *testing.T, copies string) []string {
	w := newWorkspace(t)
	c := &cluster{workspace: w, peers: newPeers(w, true)}
	for _, p := range c.peers {
		p.flags = append(p.flags, "--copies", copies)
		p.start()
	}
	c.awaitMesh()
	publisher := &writer{peer: c.peers[0]}
	var acknowledged []string
	sell := func(topic string) bool {
		_, err := publisher.attempt(t.Context(), write{Topic: topic, Text: topic}, patience)
		if err == nil {
			acknowledged = append(acknowledged, topic)
		}
		return err == nil
	}
	for i := range 20 {
		c.await("a sale is acknowledged", func() bool { return sell(fmt.Sprint("sales/", i)) })
	}
	c.dropPackets(c.peers[1:], c.peers[:1]) // its links still look whole
	sell("sales/cut-off")
	c.perform(step{action: kill, peers: peerNames})
	c.must(os.RemoveAll(c.path(peerNames[0] + ".data")))
	c.perform(step{action: heal})
	c.perform(step{action: start, peers: peerNames})
	c.awaitMesh()
	var values string
	for _, p := range c.peers {
		values += c.run(peerProgram, "get", "--json", "--via", p.api(), "#")
	}
	return slices.DeleteFunc(acknowledged, func(topic string) bool { return strings.Contains(values, strconv.Quote(topic)) })
}

func TestTwoCopiesOutliveThePublishersDisk(t *testing.T) {
	testkit.Slow(t)
	needHosts(t)
	t.Parallel()
	if lost := lostWithThePublisher(t, "2"); len(lost) > 0 {
		t.Errorf("acknowledged and lost: %v", lost)
	}
}

// This shows that the test above can fail.
func TestOneCopyDiesWithThePublishersDisk(t *testing.T) {
	testkit.Slow(t)
	needHosts(t)
	t.Parallel()
	if lost := lostWithThePublisher(t, "1"); !slices.Contains(lost, "sales/cut-off") {
		t.Errorf("lost are %v, want the message from the partition", lost)
	}
}
