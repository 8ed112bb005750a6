package maelstrom

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// spec holds the fixed settings of one Maelstrom workload.
type spec struct {
	name Workload
	// clients is how many clients a node has unless the scenario says otherwise. Zero means one.
	clients int
	// timeout is how long a node may take for a request. Zero means answerWithin.
	timeout time.Duration
	// finalReads is true if a scenario ends by giving the nodes time to converge, and then reading each node's state.
	finalReads bool
	// needsQuorum says that a correct node refuses or ignores requests while it cannot reach a majority.
	needsQuorum bool
	// newDriver creates the workload's operation generator and history checker. It is nil for a workload that keeps no
	// history, such as echo.
	newDriver func(*Cluster) driver
}

// specs lists all workloads.
func specs() []spec {
	return []spec{
		{name: Echo},
		{name: UniqueIDs},
		{name: Broadcast, finalReads: true},
		{name: GCounter, finalReads: true},
		{name: PNCounter, finalReads: true, newDriver: newPNCounter},
		{name: GSet, finalReads: true, newDriver: newGSet},
		{name: Kafka, clients: 2, finalReads: true, newDriver: newKafka},
		{name: TxnRWRegister, clients: 2, finalReads: true, newDriver: newRegisters},
		{name: LinKV, clients: 2, timeout: linKVTimeout, needsQuorum: true, newDriver: newLinKV},
	}
}

// spec returns the workload's spec. The spec's name is empty if the workload is unknown.
func (w Workload) spec() spec {
	all := specs()
	i := slices.IndexFunc(all, func(s spec) bool { return s.name == w })
	if i < 0 {
		return spec{}
	}
	s := all[i]
	s.clients = cmp.Or(s.clients, 1)
	s.timeout = cmp.Or(s.timeout, answerWithin)
	return s
}

// workloadNames returns the names of all workloads as an English list: "a, b and c".
func workloadNames() string {
	var names []string
	for _, s := range specs() {
		names = append(names, string(s.name))
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " and " + names[last]
}
