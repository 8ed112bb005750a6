// Package client plays the clients of a run. It decides when a request is sent, matches the
// responses, and handles errors and timeouts. The workload decides what a request says, and whether
// its response is correct.
package client

import (
	"cmp"
	"math/rand/v2"
	"time"

	"hearsay/lab/internal/maelstrom/history"
	"hearsay/lab/internal/maelstrom/network"
	"hearsay/lab/internal/maelstrom/protocol"
	"hearsay/lab/internal/maelstrom/workload"
)

// Settings adapt the clients to a workload.
type Settings struct {
	// PerNode is how many clients a node has unless the scenario says otherwise. Zero means one.
	PerNode int
	// Timeout is how long a node may take for a request. Zero means protocol.AnswerWithin.
	Timeout time.Duration
	// NeedsQuorum says that a correct node refuses or ignores requests while it has no majority.
	NeedsQuorum bool
	// SendsTopology says that a node gets a topology message after init.
	SendsTopology bool
	// SharesName says that all clients have the same name.
	SharesName bool
	// IfListed is advice for a malformed response that has the list "messages". It may be empty.
	IfListed string
	// Workloads lists all workloads, as advice for a node that was written for another one.
	Workloads string
}

// Pool holds all clients of a run. It implements workload.Client and workload.Asker.
type Pool struct {
	net  *network.Network
	h    *history.History
	spec Settings
	live bool // A user chose the workload interactively, without a scenario.

	// Each of these is the workload, or nil if the workload does not have that role.
	driver      workload.Driver
	recoverer   workload.Recoverer
	interactive workload.Interactive
	reader      workload.Reader

	load        load
	sessions    []*history.Session // The clients that take turns in the load.
	clientNames int                // How many names the clients have used.

	targets       history.PerRun[target]
	lastID        int            // The ID of the latest request.
	lastMsgID     map[string]int // The latest msg_id of each client.
	tallies       []*tally
	stalledBefore time.Duration // How long the lab had stalled before the first operation.

	polling    bool // The lab sends reads of its own.
	finishing  bool // The driver's final reads are in progress.
	finalAfter int  // Reads with a higher ID began after ReadAll.
}

// New returns the clients for a network. Call SetWorkload before the first node starts.
func New(net *network.Network, h *history.History, spec Settings, seed uint64) *Pool {
	spec.PerNode = cmp.Or(spec.PerNode, 1)
	spec.Timeout = cmp.Or(spec.Timeout, protocol.AnswerWithin)
	return &Pool{
		net:       net,
		h:         h,
		spec:      spec,
		load:      load{rng: rand.New(rand.NewPCG(seed, 1))},
		lastMsgID: map[string]int{},
		polling:   true,
	}
}

// SetWorkload sets the workload that chooses the requests.
func (c *Pool) SetWorkload(w workload.Workload) {
	c.driver, _ = w.(workload.Driver)
	c.recoverer, _ = w.(workload.Recoverer)
	c.interactive, _ = w.(workload.Interactive)
	c.reader, _ = w.(workload.Reader)
}

// Now returns the network's time.
func (c *Pool) Now() time.Time { return c.net.Now() }

// Awake returns the network's time minus all stalls.
func (c *Pool) Awake() time.Time { return c.net.Awake() }

// StallsDuringLoad returns how long the lab has stalled since the first operation.
func (c *Pool) StallsDuringLoad() time.Duration { return c.net.Stalls() - c.stalledBefore }
