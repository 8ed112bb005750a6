//go:build unix

package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
)

// joinCount is how many of the earlier peers are in a new peer's join list.
const joinCount = 3

// child is the process of one peer. It exits when its standard input is closed.
type child struct {
	process *exec.Cmd
	orders  io.WriteCloser
	answers *json.Decoder
}

type mesh []*child

// startMesh starts the peers. After an error, it still returns the peers that it has started.
func startMesh(peers int) (m mesh, err error) {
	var addrs []string
	for range peers {
		c, err := startChild(addrs[max(0, len(addrs)-joinCount):])
		if err != nil {
			return m, err
		}
		m = append(m, c)
		var addr string
		if err := c.answers.Decode(&addr); err != nil {
			return m, fmt.Errorf("a peer has not started: %w", err)
		}
		addrs = append(addrs, addr)
	}
	return m, nil
}

func startChild(join []string) (*child, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	process := exec.Command(program, append([]string{"--peer"}, join...)...)
	process.Stderr = os.Stderr
	orders, err := process.StdinPipe()
	if err != nil {
		return nil, err
	}
	answers, err := process.StdoutPipe()
	if err != nil {
		return nil, err
	}
	return &child{process, orders, json.NewDecoder(answers)}, process.Start()
}

// flood makes the first publishers peers publish messages. The each argument is the number of messages per publisher. It
// returns the sum of all peers' counts, once they have read all messages.
func (m mesh) flood(publishers, each, size int) (sum counts, err error) {
	for i, c := range m {
		o := order{Expect: publishers * each}
		if i < publishers {
			o = order{Publish: each, Size: size, Expect: o.Expect - each}
		}
		if err := json.NewEncoder(c.orders).Encode(o); err != nil {
			return sum, err
		}
	}
	for _, c := range m {
		var got counts
		if err := c.answers.Decode(&got); err != nil {
			return sum, fmt.Errorf("a peer has not read the whole flood: %w", err)
		}
		sum.add(got)
	}
	return sum, nil
}

// stop kills the peers. In a graceful shutdown, they would hand their logs over to each other.
func (m mesh) stop() {
	for _, c := range m {
		_ = c.process.Process.Kill() // an error means that the process has already ended
	}
	for _, c := range m {
		_ = c.process.Wait() // the error only says that the process was killed
	}
}
