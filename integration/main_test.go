// Package integration_test starts peers in containers, breaks them on purpose, and checks that the mesh heals and that
// nothing is lost: what only a kernel, a bridge and a real network card can say.
//
//	go test ./integration                    the main stories; it builds the peer's image by itself
//	SLOW=1 go test ./integration             also the slow ones, as before a landing
//	HEARSAY_NIGHTLY=1 go test -timeout 30m ./integration   all stories
//	go test ./integration -run TestFaults -v  one story, even a slow one
//	go test ./integration -run TestMeasure -measure.runs 20   how fast it is, as a table
//
// Begin with heal_test.go, which needs nothing but Testcontainers and its module for hearsay, lab/tchearsay.
//
// Each test tells one story, with the topology drawn at its top. Testcontainers creates, starts and removes the networks and
// the containers. Package lab/labtest adopts the peers by their IDs, injects the faults that Testcontainers lacks, and checks
// each delivery. Only the tests of compose, Swarm and the manual run the docker command.
package integration_test

import (
	"context"
	"flag"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/testcontainers/testcontainers-go/log"

	"hearsay/integration/internal/testengine"
	"hearsay/internal/testimage"
	"hearsay/internal/testkit"
	"hearsay/lab/labtest"
)

func TestMain(m *testing.M) {
	labtest.Main()
	log.SetDefault(log.NewNoopLogger())
	flag.Set("test.parallel", "4") // most of it is waiting; -parallel says otherwise
	flag.Parse()
	testkit.SlowOnRequest()
	if !testing.Short() {
		engine = testengine.Prepare()
	}
	code := m.Run()
	for _, p := range []*program{peer, lab, siphoner} {
		if p.remove != nil {
			p.remove()
		}
	}
	os.Exit(code)
}

// program is one that containers run.
type program struct {
	source string
	once   sync.Once
	name   string
	remove func()
	err    error
}

var (
	peer     = &program{source: "peer"}
	lab      = &program{source: "lab"}
	siphoner = &program{source: "integration/siphoner"}
)

// image builds the program's image when it is first needed.
func (p *program) image(t testing.TB) string {
	t.Helper()
	needDocker(t)
	p.once.Do(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
		defer cancel()
		p.name, p.remove, p.err = testimage.Build(ctx, p.source)
	})
	must(t, "build the image of "+p.source, p.err)
	return p.name
}

func must(t testing.TB, what string, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%s: %v", what, err)
	}
}

// poll is how often a condition is looked at.
const poll = 25 * time.Millisecond

// longestPause limits the pause after a check that has taken long.
const longestPause = 250 * time.Millisecond

// eventually waits until the condition holds, that is, returns nil, and returns how long that took. What takes longer than
// within is a failure, with what the condition last lacked.
func eventually(t testing.TB, within time.Duration, what string, condition func() error) time.Duration {
	t.Helper()
	begun := time.Now()
	for {
		checkBegun := time.Now()
		err := condition()
		took := time.Since(begun)
		if err == nil {
			return took
		}
		if took > within {
			t.Fatalf("%s: not within %v: %v", what, within, err)
		}
		// A check that runs the docker command must leave processor time to the containers.
		time.Sleep(min(max(time.Since(checkBegun), poll), longestPause))
	}
}

// run names this run. It is part of every name that Docker must not see twice.
var run = fmt.Sprintf("%d-%d", os.Getpid(), time.Now().Unix())

// repo is the folder of the whole project, seen from this one.
const repo = ".."
