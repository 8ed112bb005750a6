package nemesis_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"
)

// client uses no proxy. Each request has a connection of its own, so that net/http never repeats one unseen.
var client = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

// lanCount numbers the LANs. Those that exist at one time need different subnets.
var lanCount atomic.Int32

// A peer is a host, which is a network namespace, and the peer that runs on it.
type peer struct {
	*workspace
	name    string
	ip      string
	hostPID string // of the process that holds the namespace
	flags   []string
	process *process // the latest run
}

// newPeers makes a bridge with a host for each peer. The test's own namespace has an address on the bridge too, so writers and
// readers reach every peer, also during a partition.
func newPeers(w *workspace, withData bool) []*peer {
	lan := lanCount.Add(1)
	subnet := fmt.Sprintf("10.9.%d.", lan%256)
	bridge := fmt.Sprint("br", lan)
	w.run("ip", "link", "add", "name", bridge, "up", "type", "bridge", "mcast_snooping", "0")
	w.t.Cleanup(func() { w.run("ip", "link", "delete", bridge) })
	var peers []*peer
	for i, name := range peerNames {
		p := &peer{workspace: w, name: name, ip: subnet + strconv.Itoa(i+1)}
		p.flags = []string{"--name", name, "--http", p.api(), "--socket", "none", "--json"}
		if withData {
			p.flags = append(p.flags, "--data", w.path(name+".data"))
		}
		p.makeHost(bridge)
		peers = append(peers, p)
	}
	w.run("ip", "addr", "add", subnet+"254/24", "dev", bridge)
	return peers
}

func (p *peer) makeHost(bridge string) {
	holder := inNewNetwork("sleep", "infinity")
	p.must(holder.Start())
	p.t.Cleanup(func() {
		_ = holder.Process.Kill()
		_ = holder.Wait()
	})
	p.hostPID = strconv.Itoa(holder.Process.Pid)
	port := bridge + p.name
	p.run("ip", "link", "add", "name", port, "up", "master", bridge, "type", "veth", "peer", "name", "eth0", "netns", p.hostPID)
	p.run(p.onHost("sh", "-ec", "ip link set lo up; ip addr add "+p.ip+"/24 dev eth0; ip link set eth0 up")...)
}

// onHost returns the command line that runs a program on the host. nsenter becomes that program, so signals reach it.
func (p *peer) onHost(args ...string) []string {
	return append([]string{"nsenter", "--target", p.hostPID, "--net", "--"}, args...)
}

func (p *peer) api() string { return p.ip + ":7070" }

func (p *peer) url(path string) string { return "http://" + p.api() + path }

func (p *peer) output() string { return p.name + ".out" }

// start begins a new run, and waits until it has read its data folder. It does not wait for a link.
func (p *peer) start() {
	p.t.Helper()
	p.process = p.spawn(p.name, p.output(), append(p.onHost(peerProgram), p.flags...)...)
	p.await("peer "+p.name+" answers", func() bool {
		_, ok := p.status()
		return ok
	})
}

// A status tells the nemesis whether a step has taken effect. The checker never sees one.
type status struct {
	Root  string
	Links []link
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
