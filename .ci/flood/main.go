//go:build unix

// Flood starts a mesh on loopback, with one process for each peer, and makes peers publish as fast as they can. It fails if a
// reader misses a message. It prints seven figures, measured after the logs are full:
//
//   - deliveries per second
//   - nanoseconds of processor time per delivery
//   - duplicates per delivery
//   - the number of grafts
//   - the number of links that were closed as slow
//   - the number of peers that considered their network connection saturated (the limit "narrow-line")
//   - how often backpressure began (the limit "hold")
//
// .ci/speed also builds this program against the source of a release, so it may use only the API of release 0.5.0.
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"time"
)

const (
	// deliveries is the approximate number of deliveries in one flood. With 50 peers, one flood fills a quarter of a log.
	deliveries = 4_000_000
	// size is the size of a message in bytes.
	size = 100
	// fillBytes is how much is published before the measurement, in messages of fillSize bytes. Otherwise a flood would mostly
	// measure how fast the operating system provides new memory.
	fillBytes = 128 << 20
	fillSize  = 16 << 10
	// patience is the timeout of one flood.
	patience = 3 * time.Minute
	// formFor is how long the program waits for the mesh's links and tree to settle.
	formFor = 3 * time.Second
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("flood: ")
	peers := flag.Int("peers", 50, "how many peers the mesh has")
	publishers := flag.Int("publishers", 0, "how many of them publish; 0 is all")
	floods := flag.Int("floods", 3, "how many floods are measured")
	isPeer := flag.Bool("peer", false, "be one peer, which joins the addresses that follow")
	flag.Parse()
	if *publishers == 0 {
		*publishers = *peers
	}
	var err error
	switch {
	case *isPeer:
		err = serve(flag.Args())
	case *peers < 2 || *publishers < 0 || *publishers > *peers || *floods < 1:
		err = errors.New("it takes two peers or more, no more publishers than peers, and one flood or more")
	default:
		err = measure(*peers, *publishers, *floods)
	}
	if err != nil {
		log.Fatal(err)
	}
}

func measure(peers, publishers, floods int) error {
	m, err := startMesh(peers)
	defer m.stop()
	if err != nil {
		return err
	}
	time.Sleep(formFor)
	each := deliveries / (peers - 1) / publishers
	before, err := m.flood(1, fillBytes/fillSize, fillSize)
	if err != nil {
		return err
	}
	began := time.Now()
	var after counts
	for range floods {
		if after, err = m.flood(publishers, each, size); err != nil {
			return err
		}
	}
	made := float64(floods * publishers * each * (peers - 1))
	fmt.Println(
		made/time.Since(began).Seconds(),
		float64(after.Processor-before.Processor)/made,
		float64(after.Duplicates-before.Duplicates)/made,
		after.Grafts-before.Grafts, after.Slow, after.Narrow, after.Holds-before.Holds,
	)
	return nil
}
