// Package plain is what the lab wants of a peer of another system: it publishes the lines of its standard input, and prints
// NAME: TEXT for each message that it receives. For the speed table it counts them instead: see Round.
package plain

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"hearsay/internal/units"
)

// Peers is how many there are. They are called peer-1 to peer-6, in the network too.
const Peers = 6

// Name is this peer's.
var Name = os.Getenv("PEER_NAME")

var own = []byte(Name + ": ")

// All are the names of these peers, each with a port.
func All(port int, peers ...int) (addrs []string) {
	for _, n := range peers {
		addrs = append(addrs, "peer-"+strconv.Itoa(n)+":"+strconv.Itoa(port))
	}
	return addrs
}

// Others are the names of all other peers, each with a port.
func Others(port int) (addrs []string) {
	for n := range Peers {
		if addr := All(port, n+1); !strings.HasPrefix(addr[0], Name+":") {
			addrs = append(addrs, addr...)
		}
	}
	return addrs
}

// Retain is how long the lab has peers keep messages, as far as they can be told.
func Retain() time.Duration {
	if d, err := units.ParseDuration(os.Getenv("PEER_RETAIN")); err == nil {
		return d
	}
	return 10 * time.Minute
}

// waiting is how many lines may wait until they are published.
const waiting = 1 << 14

// Publish hands on each line as NAME: TEXT, and ends the program with the lab. An error means that the system has refused
// the message: the lab reads so in the log. Otherwise the message counts as acknowledged.
func Publish(publish func(message []byte) error) {
	if counting {
		obey(publish)
	}
	lines := make(chan []byte, waiting)
	go func() {
		for in := bufio.NewScanner(os.Stdin); in.Scan(); {
			lines <- append(bytes.Clone(own), in.Bytes()...)
		}
		os.Exit(0)
	}()
	for message := range lines {
		if err := publish(message); err != nil {
			fmt.Fprintf(os.Stderr, "refused %s\n", message)
		} else if Restarts {
			acknowledge(message)
		} else {
			// Not by acknowledge: the lab would take the message to be on a disk, and judge its loss otherwise.
			fmt.Fprintf(os.Stderr, "accepted %s\n", message)
		}
	}
}

var out sync.Mutex

// Hear prints a message, but not one of our own.
func Hear(message []byte) {
	if bytes.HasPrefix(message, own) {
		return
	}
	if counting {
		count(message)
		return
	}
	out.Lock()
	defer out.Unlock()
	os.Stdout.Write(append(bytes.Clone(message), '\n'))
}

// Must ends a program that cannot go on.
func Must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// Until tries until it works: the others may not be there yet.
func Until(try func() error) {
	for try() != nil {
		time.Sleep(200 * time.Millisecond)
	}
}
