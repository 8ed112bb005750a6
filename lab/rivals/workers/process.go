//go:build linux

package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"hearsay/peer/cli"
)

// envChild is the environment variable that makes this program run as a broker.
const envChild = "WORKERS_CHILD"

// folder holds the data folders and the logs of all brokers.
var folder string

func makeFolder() {
	var err error
	folder, err = os.MkdirTemp("", "workers-")
	must(err)
}

func newFolder() string {
	dir, err := os.MkdirTemp(folder, "")
	must(err)
	return dir
}

// runChild runs a broker and exits, if this process was started as one. Otherwise it returns.
func runChild() {
	switch os.Getenv(envChild) {
	case "hearsay":
		os.Exit(cli.Main(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
	case "jetstream":
		serveJetStream(os.Args[1], os.Args[2], os.Args[3], os.Args[4:])
	}
}

// A process is a running broker. It is killed when this program ends.
type process struct{ *os.Process }

func startProcess(kind, program string, args ...string) *process {
	log, err := os.CreateTemp(folder, kind+"-*.log")
	must(err)
	cmd := exec.Command(program, args...)
	cmd.Env = []string{envChild + "=" + kind} // do not inherit the user's PEER_ variables
	cmd.Stderr = log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(errors.Join(cmd.Start(), log.Close()))
	return &process{cmd.Process}
}

func stop(c cluster) {
	for _, p := range c.machines() {
		must(p.Kill())
		_, err := p.Wait()
		must(err)
	}
}

// cpuTime returns the user and system processor time of all brokers together.
func cpuTime(c cluster) (sum time.Duration) {
	for _, p := range c.machines() {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", p.Pid)) // the pattern is valid
		for _, file := range threads {
			text, err := os.ReadFile(file)
			must(err)
			var ran time.Duration
			_, err = fmt.Sscan(string(text), &ran)
			must(err)
			sum += ran
		}
	}
	return sum
}

// written returns how many bytes the process has written to storage.
func (p *process) written() (bytes int64) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", p.Pid))
	must(err)
	_, line, _ := strings.Cut(string(text), "\nwrite_bytes:")
	_, err = fmt.Sscan(line, &bytes)
	must(err)
	return bytes
}

// These ports are above Linux's ephemeral port range, so no outgoing connection takes one before its broker listens.
const firstPort, lastPort = 61000, 65535

var portsTried atomic.Int32

func freeAddrs(count int) (addrs []string) {
	for len(addrs) < count {
		port := firstPort + portsTried.Add(1)
		if port > lastPort {
			must(errors.New("no port is free"))
		}
		if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil {
			addrs = append(addrs, l.Addr().String())
			must(l.Close())
		}
	}
	return addrs
}

// until retries try until it succeeds, for calls that fail while a broker starts. It panics after roundWithin.
func until(try func() error) {
	for end := time.Now().Add(roundWithin); ; time.Sleep(100 * time.Millisecond) {
		if err := try(); err == nil || time.Now().After(end) {
			must(err)
			return
		}
	}
}
