package nemesis_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"hearsay/internal/testkit"
)

const (
	mosquittoProgram = "/usr/sbin/mosquitto"

	mqttPingreq  = 0xC0
	mqttPingresp = 0xD0

	// siteWriteEvery is the pause after each event of a writer, so that some are always on the line.
	siteWriteEvery = 10 * time.Millisecond
	// A writer sets or deletes a value after each valueEvery events, and moves to another topic after valuesPerTopic of those. So the
	// values at the end show what has crossed during each fault.
	valueEvery     = 10
	valuesPerTopic = 7
	// largeValue is more than one message holds.
	largeValue = 100 << 10
)

// A site is a LAN with a mesh, or with one Mosquitto. Its clients speak MQTT.
type site struct {
	*cluster
	name      string
	mosquitto string // its settings; empty for a mesh

	mu           sync.Mutex
	begun        []string
	acknowledged []string
	lastAtQoS0   map[string]string // the texts of the values whose last write was one, by topic as in retained
	writing      map[string]string // the topic, as in retained, on which each host's writer sets values now
	got          []string          // by the reader of a Mosquitto
	stream       *stream           // the reader of a mesh
}

// newSite makes hosts for peers with data folders and MQTT ports.
func newSite(w *workspace, name string, hosts int) *site {
	l := newLAN(w)
	s := &site{cluster: &cluster{workspace: w}, name: name, lastAtQoS0: map[string]string{}, writing: map[string]string{}}
	for i := range hosts {
		machine := fmt.Sprint(name, i+1)
		p := l.newPeer(w, machine, machine)
		p.folder = w.path(machine + ".data")
		p.flags = append(p.flags, "--mqtt", p.mqttAddr(), "--mqtt-anonymous", "--quiet")
		s.peers = append(s.peers, p)
	}
	return s
}

func newMosquittoSite(w *workspace, name string) *site {
	testkit.NeedTool(w.t, mosquittoProgram, "mosquitto")
	s := newSite(w, name, 1)
	s.mosquitto = fmt.Sprintf("user root\nlistener 1883\nallow_anonymous true\npersistence true\npersistence_location %s/\npersistence_file %s.db\n"+
		"max_queued_messages 0\nmax_inflight_messages %d\n", w.dir, name, bridgeWindow)
	return s
}

func (p *peer) mqttAddr() string { return p.ip + ":1883" }

// bridgeTo gives all peers the flags of one bridge.
func (s *site) bridgeTo(far *site, flags ...string) {
	var addrs []string
	for _, p := range far.peers {
		addrs = append(addrs, p.mqttAddr())
	}
	for _, p := range s.peers {
		p.flags = slices.Concat(p.flags, []string{"--bridge", strings.Join(addrs, ","), "--bridge-id", s.name}, flags)
	}
}

// start begins a new run on each of the hosts, and waits until it takes clients.
func (s *site) start(hosts ...*peer) {
	s.t.Helper()
	for _, p := range hosts {
		if s.mosquitto == "" {
			p.start()
		} else {
			s.must(os.WriteFile(s.path(p.machine+".conf"), []byte(s.mosquitto), 0o600))
			p.process = s.spawn(p.machine, p.output(), p.onHost(mosquittoProgram, "-c", s.path(p.machine+".conf"))...)
		}
		s.await(p.machine+" takes clients", func() bool {
			conn, err := net.DialTimeout("tcp", p.mqttAddr(), mqttPatience)
			return err == nil && conn.Close() == nil
		})
	}
}

func (s *site) awaitWhole() {
	s.t.Helper()
	if len(s.peers) > 1 {
		s.awaitMesh()
	}
}

// write publishes at one host until stop ends, and repeats each message of QoS 1 until it is acknowledged.
func (s *site) write(ctx, stop context.Context, p *peer) {
	conn := &mqttConn{err: net.ErrClosed}
	defer func() { conn.drop() }()
	publish := func(flags byte, topic, text string) bool {
		for ctx.Err() == nil && !conn.publish(flags, topic, text) {
			conn.drop()
			time.Sleep(retryAfter)
			conn = dialMQTTWith(patience, p, "writer-"+p.machine, nil) // or a slow answer would make a repeat that is not the bridge's
		}
		return ctx.Err() == nil
	}
	for i := 0; stop.Err() == nil; i++ {
		text := fmt.Sprintf("%s-%d", p.machine, i)
		s.note(&s.begun, text)
		if publish(0, s.name+"/events", text) {
			s.note(&s.acknowledged, text)
		}
		time.Sleep(siteWriteEvery)
		if i%valueEvery != 0 {
			continue
		}
		n := i / valueEvery
		name := fmt.Sprintf("%s/%d", p.machine, n/valuesPerTopic)
		topic := s.name + "/values/" + name
		atQoS0 := ""
		switch {
		case n%50 == 6:
			publish(mqttRetain, topic, text+strings.Repeat(".", largeValue))
		case n%3 == 0:
			atQoS0 = text
			conn.send(mqttPublish|mqttRetain, mqttText(topic)+text)
		case n%4 == 0:
			publish(mqttRetain, topic, "")
		default:
			publish(mqttRetain, topic, text)
		}
		s.mu.Lock()
		s.lastAtQoS0[name] = atQoS0
		s.writing[p.machine] = name
		s.mu.Unlock()
	}
}

// lastWrites returns a copy of lastAtQoS0.
func (s *site) lastWrites() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.lastAtQoS0)
}

// finishedTopics returns a test for the topics that the writers have left by now. Their values no longer change.
func (s *site) finishedTopics() func(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	finished := maps.Clone(s.lastAtQoS0)
	for _, name := range s.writing {
		delete(finished, name)
	}
	return func(name string) bool {
		_, found := finished[name]
		return found
	}
}

func (s *site) note(list *[]string, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	*list = append(*list, text)
}

// read begins to follow the other site's events. At a mesh that is a stream, which gets each message of the log exactly once.
func (s *site) read(topic string) {
	s.t.Helper()
	if s.mosquitto == "" {
		s.stream = s.newStream("the reader at "+s.name, nil, false)
		s.stream.resume(s.peers[0])
		return
	}
	dial := func() *mqttConn {
		return dialMQTTWith(patience, s.peers[0], "reader", func(_, text string) { s.note(&s.got, text) })
	}
	conn := dial()
	if !conn.subscribe(topic) {
		s.t.Fatal(conn.err)
	}
	var running sync.WaitGroup
	s.t.Cleanup(running.Wait)
	running.Go(func() {
		for ; s.t.Context().Err() == nil; time.Sleep(retryAfter) {
			if conn.send(mqttPingreq, ""); !conn.await(mqttPingresp) {
				conn.drop()
				conn = dial()
			}
		}
		conn.drop()
	})
}

// events returns the texts that the reader has got on a topic.
func (s *site) events(topic string) (texts []string) {
	if s.stream == nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		return slices.Clip(s.got)
	}
	for _, d := range s.stream.reading().Got {
		if d.Topic == topic {
			texts = append(texts, d.Text)
		}
	}
	return texts
}

// retained returns the retained messages of a host beneath a prefix, without that. It reads up to a message of its own.
func (s *site) retained(p *peer, prefix string) map[string]string {
	s.t.Helper()
	texts := map[string]string{}
	id := rand.Text()
	ended := false
	conn := dialMQTTWith(patience, p, id, func(topic, text string) {
		ended = ended || topic == id
		if rest, ok := strings.CutPrefix(topic, prefix); ok && text != "" {
			texts[rest] = text
		}
	})
	defer conn.drop()
	conn.subscribe(prefix + "#")
	conn.subscribe(id)
	conn.publish(0, id, "")
	s.await(p.machine+" has sent its retained messages", func() bool {
		conn.send(mqttPingreq, "")
		return !conn.await(mqttPingresp) || ended
	})
	s.must(conn.err)
	return texts
}
