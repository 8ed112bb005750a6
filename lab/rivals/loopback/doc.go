// Package loopback has benchmarks that compare hearsay with NATS and with a bare TCP relay tree. Each peer is one process on
// loopback. All systems get the same messages in the same run. The benchmarks need Linux.
//
//	cd lab/rivals && go test ./loopback -run '^$' -bench . -benchtime 5x -timeout 1h
//
// The relay tree is a baseline that does the minimum work of any broadcast. It reads, writes and counts. It does not handle
// duplicates, ordering, loss or healing. "nats" is core NATS with one server, and a client in each process. "nats-cluster" has
// both a server and a client in each process. Set LOOPBACK_WITHOUT=tree,nats-cluster to omit those systems from
// BenchmarkFresh, BenchmarkShortBurst, BenchmarkRate and BenchmarkLatency.
//
// BenchmarkAcknowledged compares JetStream with peers that have a data folder. BenchmarkRequest compares the round-trip time
// of a request. BenchmarkClients compares clients over HTTP and MQTT with those of NATS. ../figures.sh runs those that the
// manual cites.
package loopback
