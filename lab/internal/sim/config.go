package sim

import (
	"cmp"
	"time"

	"hearsay/internal/quantity"
)

// Config is a network before anything happens to it. The zero value is a LAN on which multicast works.
type Config struct {
	Seed uint64

	// Latency is how long a packet takes from one host to another. By default it is what a switch and two kernels take,
	// measured on a bridge between containers.
	Latency quantity.Range
	// Jitter is by how much of its latency a connection's pieces vary.
	Jitter quantity.Share
	// Bandwidth is how many bytes a second a connection carries; zero is no bound.
	Bandwidth quantity.Bytes
	// Loss is the share of packets that are lost. TCP sends its own again.
	Loss quantity.Share

	// Multicast works unless this is set.
	NoMulticast bool
	// Domains is into how many multicast domains the hosts are dealt, by number; 0 and 1 are one.
	Domains int
	// Join has every peer look up a name that stands for joinSample of the living, chosen anew each time.
	Join bool

	// Links, Serve, Retain and RetainBytes are the peers' flags.
	Links, Serve int
	Retain       time.Duration
	RetainBytes  quantity.Bytes
	// Memory is how much of its log a peer with a disk holds in memory. Zero is RetainBytes.
	Memory quantity.Bytes
	// SyncEvery is the flag of the peers with a disk, for their logs. Zero is a second.
	SyncEvery time.Duration
	// Padding has the peers with a disk pad their open segment, as they do on ext4.
	Padding bool
	// Limits, from 2 to 16, takes the place of each limit on the evidence of loss, and of a position's room for publishers. So a
	// short run crosses them. Zero leaves them as they are.
	Limits int
	// Scale divides the limits of the tables that grow with the number of publishers. So fewer publishers make a site old. Zero
	// leaves the limits as they are.
	Scale int
	// Flood has peers pass every message to every neighbor, always, as before Plumtree.
	Flood bool
	// Sampled has messages and discoveries leave spans. The same seed without it is another run, since frames are longer with
	// them.
	Sampled bool
}

// defaultRetain is package node's.
const defaultRetain = 10 * time.Minute

const (
	joinSample = 8
	// rto is how long TCP waits before it sends again what was lost: the least that Linux allows.
	rto = 200 * time.Millisecond
	// rtoMax is where doubling it ends. RFC 6298 allows a minute, but peers give up after three seconds.
	rtoMax = 8 * time.Second
	// synRetry is how long the kernel waits before it sends a second SYN (RFC 6298 section 2).
	synRetry = time.Second
	// dialFor and stalledFor are package node's: how long a dial may take, and TCP_USER_TIMEOUT.
	dialFor    = 2 * time.Second
	stalledFor = 20 * time.Second
	// kernelBytes is what the two kernels take before a writer has to wait. The marks are package node's.
	kernelBytes = 256 << 10
	highMark    = 1 << 20
	lowMark     = highMark / 4
	hardMark    = 8 << 20
	// kernelDatagrams is how many datagrams Linux keeps for a paused process: 212,992 bytes, at 768 for each.
	kernelDatagrams = 277
	// backlog is how many connections the kernel accepts for a process that does not: Go's default.
	backlog = 4096
)

func (c *Config) setDefaults() {
	if c.Latency.Max == 0 {
		c.Latency = quantity.Range{Min: 50 * time.Microsecond, Max: 250 * time.Microsecond}
	}
	c.Links, c.Serve = c.Slots()
	c.Retain = cmp.Or(c.Retain, defaultRetain)
	c.RetainBytes = cmp.Or(c.RetainBytes, 1<<20)
	c.Domains = cmp.Or(c.Domains, 1)
}

// Slots are how many links each peer opens and serves.
func (c *Config) Slots() (links, serve int) {
	links = cmp.Or(c.Links, 3)
	return links, cmp.Or(c.Serve, 2*links)
}
