package main_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// BenchmarkMemoryAtRest reports the own memory (RssAnon) of the largest of four linked peers. The rest of a peer's resident size
// is pages of the program file, which all peers of a machine share, and which the kernel can drop. It takes a minute.
//
//	go test ./peer -run '^$' -bench MemoryAtRest
func BenchmarkMemoryAtRest(b *testing.B) {
	dir := b.TempDir()
	program := filepath.Join(dir, "hearsay")
	build := exec.Command("go", "build", "-tags", "grpcnotrace", "-trimpath", "-buildvcs=false", "-ldflags", "-s -w", "-o", program, "hearsay/peer") // as make does
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		b.Fatalf("build the peer: %v\n%s", err, out)
	}
	for b.Loop() {
		began := time.Now()
		group := fmt.Sprintf("239.255.%d.%d:49152", 100+rand.IntN(100), 1+rand.IntN(254))
		var peers []restingPeer
		for range 4 {
			peers = append(peers, startResting(b, program, group))
		}
		for _, seconds := range []int{1, 5, 60} {
			time.Sleep(time.Until(began.Add(time.Duration(seconds) * time.Second)))
			var own float64
			for _, p := range peers {
				own = max(own, p.mebibytes(b, "RssAnon:"))
			}
			b.ReportMetric(own, fmt.Sprintf("own-MiB@%ds", seconds))
		}
		b.ReportMetric(peers[0].mebibytes(b, "VmRSS:"), "resident-MiB")
		for _, p := range peers {
			if log, err := os.ReadFile(p.log); err != nil || !strings.Contains(string(log), `msg="link up"`) {
				b.Fatalf("a peer has had no link (%v):\n%s", err, log)
			}
		}
	}
	b.ReportMetric(0, "ns/op")
}

type restingPeer struct {
	pid int
	log string // the file with its standard error
}

// startResting starts a peer on loopback, with an environment and a folder of its own.
func startResting(b *testing.B, program, group string) restingPeer {
	dir := b.TempDir()
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		b.Fatal(err)
	}
	defer func() { _ = log.Close() }()
	peer := exec.CommandContext(b.Context(), program, "--interface", "lo", "--listen", "127.0.0.1:0", "--group", group, "--socket", filepath.Join(dir, "s"))
	peer.Env = []string{"HOME=" + dir, "TMPDIR=" + dir, "XDG_RUNTIME_DIR=" + dir}
	peer.Stderr = log
	if err := peer.Start(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = peer.Wait() }) // the end of the context has killed it
	return restingPeer{peer.Process.Pid, log.Name()}
}

// mebibytes reads a field of /proc/PID/status.
func (p restingPeer) mebibytes(b *testing.B, field string) float64 {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.pid))
	if err != nil {
		b.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(status), field)
	var kibibytes float64
	if _, err := fmt.Sscan(rest, &kibibytes); err != nil {
		log, _ := os.ReadFile(p.log) // only for the message
		b.Fatalf("a peer has ended:\n%s", log)
	}
	return kibibytes / 1024
}
