// Package loopback has benchmarks of hearsay beside NATS and a bare TCP relay tree: one process for each peer, on loopback, with
// the same messages in the same run. They need Linux.
//
//	cd lab/rivals && go test ./loopback -run '^$' -bench . -benchtime 5x -timeout 1h
//
// The tree does the least that any broadcast must do. It reads, writes and counts, and knows nothing of duplicates, order, loss or
// healing. "nats" is core NATS with one server and a client in each process. "nats-cluster" has a server in each process, and
// its client beside it. LOOPBACK_WITHOUT=tree,nats-cluster leaves systems out of BenchmarkFresh, BenchmarkRate and BenchmarkLatency.
//
// BenchmarkAcknowledged compares peers that have a data folder with JetStream, and BenchmarkRequest the round trip of a request.
package loopback
