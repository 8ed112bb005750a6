//go:build linux

package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// A site is the processes of one system in one round. The system starts the brokers, and sets the
// commands of the clients.
type site struct {
	work   string // holds the programs, which all rounds share
	folder string // the working directory of all processes
	logs   []*os.File

	brokers []*exec.Cmd
	sender  *exec.Cmd // ends successfully once all lines of its input are acknowledged
	reader  *exec.Cmd
	// deliversBeforeSync means that a delivered message may not be durable yet. A burst then
	// lasts until the sender has ended too.
	deliversBeforeSync bool
}

// build builds a Go program unless an earlier round has, and returns its path.
func (s *site) build(name, importPath string) string {
	program := filepath.Join(s.work, name)
	if _, err := os.Stat(program); err == nil {
		return program
	}
	cmd := exec.Command("go", "build", "-o", program, importPath)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	cmd.Stderr = os.Stderr
	check(cmd.Run())
	return program
}

// command prepares a process that is killed when this program ends.
func (s *site) command(program string, args ...string) *exec.Cmd {
	log := must(os.CreateTemp(s.folder, filepath.Base(program)+"-*.log"))
	s.logs = append(s.logs, log)
	cmd := exec.Command(program, args...)
	cmd.Dir = s.folder
	cmd.Env = []string{"HOME=" + s.folder} // The user's own settings must not apply.
	cmd.Stderr = log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

func (s *site) startBroker(program string, args ...string) {
	broker := s.command(program, args...)
	check(broker.Start())
	s.brokers = append(s.brokers, broker)
}

func (s *site) path(name string) string { return filepath.Join(s.folder, name) }

func (s *site) writeFile(name string, data []byte) { check(os.WriteFile(s.path(name), data, 0o600)) }

func (s *site) stop() {
	for _, cmd := range append([]*exec.Cmd{s.reader}, s.brokers...) {
		check(cmd.Process.Kill())
		_ = cmd.Wait() // It reports the kill.
	}
	for _, log := range s.logs {
		check(log.Close())
	}
	check(os.RemoveAll(s.folder))
}

func (s *site) memory() memory {
	return memory{resident: s.largestMiB("VmHWM"), anonymous: s.largestMiB("RssAnon")}
}

// largestMiB returns the largest value of a field of /proc/PID/status among the brokers.
func (s *site) largestMiB(field string) (largest float64) {
	for _, broker := range s.brokers {
		status := must(os.ReadFile(fmt.Sprintf("/proc/%d/status", broker.Process.Pid)))
		_, value, found := strings.Cut(string(status), field+":")
		if !found {
			check(fmt.Errorf("the broker %s has ended", broker))
		}
		var kib float64
		must(fmt.Sscan(value, &kib))
		largest = max(largest, kib/1024)
	}
	return largest
}

// freeAddrs returns addresses on loopback. Their ports are above Linux's ephemeral range, so no
// outgoing connection takes one before its broker listens.
func freeAddrs(count int) (addrs []string) {
	for port := 61000; port <= 65535 && len(addrs) < count; port++ {
		if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil {
			addrs = append(addrs, l.Addr().String())
			check(l.Close())
		}
	}
	if len(addrs) < count {
		check(fmt.Errorf("fewer than %d ports are free", count))
	}
	return addrs
}

// until retries a call that fails while a broker starts, for up to roundLimit.
func until(try func() error) {
	deadline := time.Now().Add(roundLimit)
	err := try()
	for err != nil && time.Now().Before(deadline) {
		time.Sleep(100 * time.Millisecond)
		err = try()
	}
	check(err)
}
