package loopback

import (
	"fmt"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
)

// clusterMember is a server of a NATS cluster with its one client. Both are in one process and connected without a socket, as a
// reader is in the process of its peer. So a message crosses one socket, and the CPU time of the process covers both.
type clusterMember struct {
	client
	server *server.Server
}

// startClusterMember takes the routes of some earlier servers, and learns the others from them.
func startClusterMember(routes []string, heard *counter) member {
	options := serverOptions()
	// With a system account, each server would send its statistics to all others. Among 50 on one machine that is a load of its own.
	options.NoSystemAccount = true
	// A pool of routes spreads accounts over connections. There is one account, so the others would be idle.
	options.Cluster = server.ClusterOpts{Name: "bench", Host: "127.0.0.1", Port: -1, PoolSize: -1, NoAdvertise: true}
	for _, route := range routes {
		options.Routes = append(options.Routes, server.RoutesFromStr(route)...)
	}
	s := runServer(options)
	return clusterMember{subscribe("", heard, nats.InProcessServer(s)), s}
}

func (m clusterMember) addr() string { return "nats://" + m.server.ClusterAddr().String() }

// links is ready when the server knows the subscription of every member. Core NATS would drop a message for any other.
func (m clusterMember) links(members int) (state string, ready bool) {
	subscriptions := m.server.GlobalAccount().Interest("bench")
	return fmt.Sprint(m.server.NumRoutes()), subscriptions == members
}
