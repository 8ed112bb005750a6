package nemesis_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"hearsay/integration/internal/diskimage"
	"hearsay/internal/testkit"
)

// client uses no proxy. Each request has a connection of its own, so that net/http never repeats one unseen.
var client = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

// lanCount numbers the LANs. Those that exist at one time need different subnets.
var lanCount atomic.Int32

// A lan is a bridge with hosts.
type lan struct {
	bridge string
	subnet string // an address without its last number
	hosts  int
}

// A peer is a host, which is a network namespace, and the peer that runs on it.
type peer struct {
	*workspace
	lan     *lan
	name    string // in plans. Its replacement has the same one
	machine string // its --name, which also names its files
	ip      string
	hostPID string // of the process that holds the namespace
	flags   []string
	folder  string          // its --data; empty for none
	disk    *diskimage.Disk // which holds the folder; nil if that is in the workspace
	process *process        // the latest run
	joined  time.Duration   // when it had caught up, if it is not one of the first peers
	leaving time.Duration   // when its replacement began; 0 before that
}

// newPeers makes a bridge with a host for each peer. The test's own namespace has an address on the bridge too, so writers and
// readers reach every peer, also during a partition.
func newPeers(w *workspace, withData bool) []*peer {
	l := newLAN(w)
	var peers []*peer
	for _, name := range peerNames {
		p := l.newPeer(w, name, name)
		if withData {
			p.folder = w.path(name + ".data")
		}
		peers = append(peers, p)
	}
	return peers
}

func newLAN(w *workspace) *lan {
	number := lanCount.Add(1)
	l := &lan{bridge: fmt.Sprint("br", number), subnet: fmt.Sprintf("10.9.%d.", number%256)}
	// Without an address of its own, a bridge takes the lowest of its ports, which changes with them.
	w.run("ip", "link", "add", "name", l.bridge, "address", "02:00:00:00:00:fe", "up", "type", "bridge", "mcast_snooping", "0")
	w.t.Cleanup(func() { w.run("ip", "link", "delete", l.bridge) })
	w.run("ip", "addr", "add", l.subnet+"254/24", "dev", l.bridge)
	return l
}

func (l *lan) newPeer(w *workspace, name, machine string) *peer {
	l.hosts++
	p := &peer{workspace: w, lan: l, name: name, machine: machine, ip: l.subnet + strconv.Itoa(l.hosts)}
	p.flags = []string{"--name", machine, "--http", p.api(), "--socket", "none", "--json"}
	p.makeHost(l.bridge)
	return p
}

func (p *peer) makeHost(bridge string) {
	holder := testkit.InNewNetwork(exec.Command("sleep", "infinity"))
	p.must(holder.Start())
	p.t.Cleanup(func() {
		_ = holder.Process.Kill()
		_ = holder.Wait()
	})
	p.hostPID = strconv.Itoa(holder.Process.Pid)
	port := bridge + p.machine
	p.run("ip", "link", "add", "name", port, "up", "master", bridge, "type", "veth", "peer", "name", "eth0", "netns", p.hostPID)
	p.run(p.onHost("sh", "-ec", "ip link set lo up; ip addr add "+p.ip+"/24 dev eth0; ip link set eth0 up")...)
}

// onHost returns the command line that runs a program on the host. nsenter becomes that program, so signals reach it.
func (p *peer) onHost(args ...string) []string {
	return append([]string{"nsenter", "--target", p.hostPID, "--net", "--"}, args...)
}

func (p *peer) api() string { return p.ip + ":7070" }

func (p *peer) url(path string) string { return "http://" + p.api() + path }

func (p *peer) output() string { return p.machine + ".out" }

// start begins a new run, and waits until it has read its data folder. It does not wait for a link.
func (p *peer) start() {
	p.t.Helper()
	p.launch()
	p.awaitAnswer()
}

func (p *peer) launch() {
	p.t.Helper()
	args := slices.Concat(p.onHost(peerProgram), p.flags)
	if p.folder != "" {
		args = append(args, "--data", p.folder)
	}
	p.process = p.spawn(p.machine, p.output(), args...)
}

func (p *peer) awaitAnswer() {
	p.t.Helper()
	p.await("peer "+p.machine+" answers", func() bool {
		_, ok := p.status()
		return ok
	})
}

// A status tells the nemesis whether a step has taken effect. The checker never sees one.
type status struct {
	Root   string
	Links  []link
	Bridge struct {
		State, Addr string
		Received    int
	}
	MQTT     struct{ Received int }
	Messages struct {
		RetainedBytes int64 `json:"retained_bytes"`
	}
}

type link struct{ Name string }

// statusTimeout ends a request that hangs, so that the caller's patience can run out.
const statusTimeout = 30 * time.Second

func (p *peer) status() (status, bool) {
	var s status
	impatient := http.Client{Transport: client.Transport, Timeout: statusTimeout}
	response, err := impatient.Get(p.url("/status"))
	if err != nil {
		return s, false
	}
	defer func() { _ = response.Body.Close() }()
	err = json.NewDecoder(response.Body).Decode(&s)
	return s, err == nil && response.StatusCode == http.StatusOK
}
