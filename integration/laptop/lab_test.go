package laptop

import (
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"hearsay/internal/testkit"
)

// installNode copies this program, which plays the nodes too.
func (l *laptop) installNode(name string) (path string) {
	l.Helper()
	self, err := os.Executable()
	noError(l.T, err)
	program, err := os.ReadFile(self)
	noError(l.T, err)
	noError(l.T, os.WriteFile(l.path(name), program, 0o700))
	return l.path(name)
}

// labPeer is a peer as the lab lists it.
type labPeer struct{ Addr, API string }

// startLab waits until a lab's peers or nodes run.
func (l *laptop) startLab(args ...string) (*process, []labPeer) {
	l.Helper()
	lab := l.start("lab", "lab", append(args, "--json")...)
	var info struct{ Peers []labPeer }
	testkit.Eventually(l.T, patience, "the lab is up", func() bool { return json.Unmarshal([]byte(l.read("lab.out")), &info) == nil })
	return lab, info.Peers
}

func (p labPeer) answers() bool {
	client := http.Client{Timeout: time.Second}
	response, err := client.Get("http://" + p.API + "/healthz")
	return err == nil && response.Body.Close() == nil
}

// listens holds for a paused peer too, since the kernel accepts for it.
func (p labPeer) listens() bool {
	conn, err := net.Dial("tcp", p.Addr)
	return err == nil && conn.Close() == nil
}

func TestTheLabPausesPeersAndLeavesNoneWhenItIsKilled(t *testing.T) {
	l := newLaptop(t)
	lab, peers := l.startLab("--peers", "3", "--data")
	testkit.Eventually(l.T, patience, "a message reaches all peers", func() bool {
		_, err := l.try("lab", "send", "hello")
		return err == nil
	})
	l.run("lab", "pause", "2")
	if peers[1].answers() {
		t.Error("a paused peer answers")
	}
	l.run("lab", "resume", "2")
	testkit.Eventually(l.T, patience, "the resumed peer answers", peers[1].answers)

	l.run("lab", "pause", "3")
	if !peers[2].listens() {
		t.Fatal("the paused peer has ended")
	}
	lab.kill()
	testkit.Eventually(l.T, patience, "all peers have ended", func() bool { return !slices.ContainsFunc(peers, labPeer.listens) })

	left, err := filepath.Glob(l.path("hearsay-lab-data-*"))
	if err != nil || len(left) != 1 {
		t.Fatalf("the lab's data folders are %q: %v", left, err)
	}
	l.start("next", "lab", "--peers", "2", "--data")
	testkit.Eventually(l.T, patience, "the next lab removes the data of the killed one", func() bool {
		_, err := os.Stat(left[0])
		return errors.Is(err, os.ErrNotExist)
	})
}

func TestANodePassesAnExercise(t *testing.T) {
	l := newLaptop(t)
	l.installNode(executable("mynode"))
	l.wantText(l.run("lab", "run", "5-crash", "--node", "./mynode node", "--out", "run"), "lost")
}

func TestFaultsReachANodesChildAndNoProcessOutlivesTheLab(t *testing.T) {
	l := newLaptop(t)
	processes := l.startCensus()
	lab, _ := l.startLab("--peers", "3", "--node", `"`+l.installNode(executable("my node"))+`" parent "`+processes.addrs+`"`)
	testkit.Eventually(l.T, patience, "three nodes and their children run", processes.are(6, 0))
	for _, step := range []struct {
		fault, node     string
		running, paused int
	}{
		{"pause", "1", 4, 2},
		{"resume", "1", 6, 0},
		{"stop", "2", 4, 0},
		{"start", "2", 6, 0},
		{"pause", "3", 4, 2},
		{"kill", "3", 4, 0},
		{"pause", "1", 2, 2},
	} {
		l.run("lab", step.fault, step.node)
		testkit.Eventually(l.T, patience, step.fault+" reaches the node and its child", processes.are(step.running, step.paused))
	}
	lab.kill()
	testkit.Eventually(l.T, patience, "all processes have ended", processes.are(0, 0))
}

func TestANodeGetsTimeToCompile(t *testing.T) {
	if *wine {
		t.Skip("Wine does not tell the processor time of a job")
	}
	l := newLaptop(t)
	l.installNode(executable("mynode"))
	l.run("lab", "run", "1-one", "--node", "./mynode compiler", "--out", "run")
}

func TestMistakesInANodesCommandAreExplained(t *testing.T) {
	l := newLaptop(t)
	l.installNode(executable("mynode"))
	wantRefusal := func(text string, node ...string) {
		t.Helper()
		out, err := l.try("lab", append([]string{"run", "1-one", "--out", "run", "--node"}, node...)...)
		if err == nil {
			t.Errorf("--node %q succeeds", node)
		}
		l.wantText(out, text)
	}
	wantRefusal("before it answered init", "nosuchprogram")
	wantRefusal("sent no init_ok", "./mynode silent")
	if runtime.GOOS == "windows" {
		wantRefusal(`--node "python node.py"`, "'python", "node.py'") // as cmd.exe splits it
		l.installNode("bare")
		wantRefusal("ends in .exe", "./bare")
	}
}
