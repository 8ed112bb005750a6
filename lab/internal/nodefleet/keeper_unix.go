//go:build unix

package nodefleet

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"

	"hearsay/lab/fleet"
	"hearsay/lab/fleet/role"
)

// Each node has a keeper: a second instance of this program that runs as the node's parent process. The keeper holds a pipe
// from the lab, the lifeline. When that pipe closes, even because the lab was killed, the keeper kills the node and all its
// descendants. The node's messages do not pass through the keeper.

const keeperRole = "keeper of a node"

// These are the keeper's extra file descriptors. The keeper writes the node's process group to reportFD, and later its exit
// status.
const (
	lifelineFD = 3
	reportFD   = 4
)

// Main runs the keeper and exits, if this process was started as a keeper. Call it first in main or TestMain.
func Main() { role.Main(keeperRole, keep) }

func supported() error {
	_, _, err := role.Program(keeperRole)
	return err
}

func keep() int {
	runtime.LockOSThread() // the node dies with the thread that started it
	syscall.CloseOnExec(lifelineFD)
	syscall.CloseOnExec(reportFD)
	report := os.NewFile(reportFD, "report")
	ctx, release := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer release()
	go func() {
		_, _ = io.Copy(io.Discard, os.NewFile(lifelineFD, "lifeline")) // any end counts
		release()
	}()
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", os.Args[1])
	cmd.Stdin = os.Stdin
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	adoptOrphans(cmd)
	role.Detach(cmd)
	// The lab may have gone, so a report that cannot be written changes nothing.
	if err := cmd.Start(); err != nil {
		_, _ = fmt.Fprintln(report, "0\n", err)
		return 1
	}
	_, _ = fmt.Fprintln(report, cmd.Process.Pid)
	_ = cmd.Wait() // ProcessState says it
	signalGroup(cmd.Process.Pid, syscall.SIGKILL)
	killOrphans()
	_, _ = fmt.Fprintln(report, cmd.ProcessState)
	return 0
}

func signalGroup(group int, s syscall.Signal) {
	if group > 1 {
		_ = syscall.Kill(-group, s) // it may have ended
	}
}

// kept is a node and its keeper, as the lab sees them.
type kept struct {
	pipes
	keeper   *exec.Cmd
	lifeline *os.File
	report   *os.File
	group    atomic.Int64  // 0 unless the node runs
	started  chan struct{} // closed when group was reported
}

func spawn(command string) (k *kept, err error) {
	program, env, err := role.Program(keeperRole)
	if err != nil {
		return nil, err
	}
	var ours, theirs [reportFD + 1]*os.File
	defer func() {
		closeAll(theirs[:]...)
		if err != nil {
			closeAll(ours[:]...)
		}
	}()
	for fd := range ours {
		if fd == syscall.Stdin || fd == lifelineFD {
			theirs[fd], ours[fd], err = os.Pipe()
		} else {
			ours[fd], theirs[fd], err = os.Pipe()
		}
		if err != nil {
			return nil, err
		}
	}
	cmd := exec.Command(program, command)
	cmd.Env = append(os.Environ(), env)
	cmd.Stdin = theirs[0]
	cmd.Stdout = theirs[1]
	cmd.Stderr = theirs[2]
	cmd.ExtraFiles = theirs[lifelineFD:]
	role.Detach(cmd)
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	return &kept{
		pipes:  pipes{stdin: ours[0], stdout: ours[1], stderr: ours[2]},
		keeper: cmd, lifeline: ours[lifelineFD], report: ours[reportFD], started: make(chan struct{}),
	}, nil
}

// wait waits until the node and all its descendants have ended, and returns the node's exit status.
func (k *kept) wait() string {
	defer closeAll(k.report)
	lines := bufio.NewScanner(k.report)
	lines.Scan()
	group, _ := strconv.Atoi(lines.Text()) // 0 if the keeper has died
	k.group.Store(int64(group))
	close(k.started)
	if !lines.Scan() {
		signalGroup(group, syscall.SIGKILL)
	}
	k.group.Store(0)
	_ = k.keeper.Wait() // ProcessState says it
	return cmp.Or(strings.TrimSpace(lines.Text()), k.keeper.ProcessState.String())
}

// working reports whether the keeper is still starting, or the node is busy.
func (k *kept) working() bool {
	group := int(k.group.Load())
	return group == 0 || runnable(group)
}

// release closes the lifeline, which makes the keeper kill the node.
func (k *kept) release() { closeAll(k.lifeline) }

var signals = map[fleet.FaultKind]syscall.Signal{fleet.Stop: syscall.SIGTERM, fleet.Pause: syscall.SIGSTOP, fleet.Resume: syscall.SIGCONT}

func (k *kept) signal(fault fleet.FaultKind) error {
	<-k.started
	signalGroup(int(k.group.Load()), signals[fault])
	return nil
}
