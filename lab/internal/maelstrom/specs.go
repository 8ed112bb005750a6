package maelstrom

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// spec is what the lab must know of a workload before it runs it.
type spec struct {
	name Workload
	// clients is how many clients a node has unless the scenario says otherwise. Zero means one.
	clients int
	// timeout is how long a node may take for a request. Zero means answerWithin.
	timeout time.Duration
	// finalReads says that a scenario ends with a quiet time and then reads the nodes.
	finalReads bool
	// needsQuorum says that a correct node refuses or ignores requests while it cannot reach a majority.
	needsQuorum bool
	// newDriver is nil unless the workload is judged by its history.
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

// workloadNames lists the workloads for a sentence.
func workloadNames() string {
	var names []string
	for _, s := range specs() {
		names = append(names, string(s.name))
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " and " + names[last]
}
