package nemesis_test

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/testkit"
)

// A sensor publishes numbered messages at QoS 1 with mosquitto_pub, and repeats each until it is acknowledged.
type sensor struct {
	peer *peer

	mu           sync.Mutex
	acknowledged []string
}

func (s *sensor) run(ctx context.Context) {
	for ; ctx.Err() == nil; time.Sleep(pollEvery / 2) {
		text := fmt.Sprintf("%s-%d", s.peer.name, len(s.texts()))
		out, _ := exec.CommandContext(ctx, "mosquitto_pub", "-d", "-h", s.peer.ip, "-q", "1", "-t", "readings", "-m", text).Output()
		if strings.Contains(string(out), "received PUBACK") {
			s.mu.Lock()
			s.acknowledged = append(s.acknowledged, text)
			s.mu.Unlock()
		}
	}
}

func (s *sensor) texts() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.acknowledged)
}

// awaitReadings waits until each of the sensors has had some more acknowledged.
func (c *cluster) awaitReadings(sensors ...*sensor) {
	c.t.Helper()
	for _, s := range sensors {
		want := len(s.texts()) + 5
		c.await("the sensor at "+s.peer.name+" gets acknowledgements", func() bool { return len(s.texts()) >= want })
	}
}

// Mosquitto's own clients publish at each peer, and one persistent session reads all of it:
//
//	the session at a     a is cut off, and both sides go on
//	a is killed          another peer shows the will of its client; the session moves to b
//	all are killed       they restart from their disks; the session moves to c
func TestNoAcknowledgedMQTTMessageIsLost(t *testing.T) {
	testkit.Slow(t)
	needHosts(t)
	testkit.NeedTool(t, "mosquitto_pub", "mosquitto-clients")
	t.Parallel()
	w := newWorkspace(t)
	c := &cluster{workspace: w, peers: newPeers(w, true)}
	var sensors []*sensor
	for _, p := range c.peers {
		p.flags = append(p.flags, "--mqtt", p.ip+":1883", "--mqtt-anonymous", "--quiet")
		p.start()
		sensors = append(sensors, &sensor{peer: p})
	}
	c.awaitMesh()
	first := peerNames[:1]
	session := func(at int) []string {
		return []string{"mosquitto_sub", "-h", c.peers[at].ip, "-i", "collector", "-c", "-q", "1", "-t", "readings", "-t", "state"}
	}
	has := func(file, line string) func() bool {
		return func() bool { return slices.Contains(strings.Fields(w.read(file)), line) }
	}
	w.run(append(session(0), "-E")...)
	reader := w.spawn("collector", "got", session(0)...)
	move := func(to int) {
		reader.signalEnd(syscall.SIGKILL)
		reader.awaitEnd(syscall.SIGKILL)
		reader = w.spawn("collector", "got", session(to)...)
	}
	w.spawn("door", "door.out", "mosquitto_sub", "-h", c.peers[0].ip, "-t", "readings", "--will-topic", "state", "--will-payload", "door-offline", "--will-qos", "1")

	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	defer stop()
	for _, s := range sensors {
		running.Go(func() { s.run(ctx) })
	}
	c.await("the client with a will reads", func() bool { return w.read("door.out") != "" })

	c.perform(step{action: partition, peers: first})
	c.awaitReadings(sensors...)
	c.perform(step{action: kill, peers: first})
	c.perform(step{action: heal})
	c.awaitReadings(sensors[1:]...)
	move(1)
	c.await("the will has come", has("got", "door-offline"))
	c.perform(step{action: kill, peers: peerNames[1:]})
	c.perform(step{action: start, peers: peerNames})
	c.awaitMesh()
	move(2)
	c.awaitReadings(sensors...)
	stop()
	running.Wait()

	for _, s := range sensors {
		for _, text := range s.texts() {
			c.await("the acknowledged message "+text+" has come", has("got", text))
		}
		t.Logf("%d acknowledged at %s", len(s.texts()), s.peer.name)
	}
}
