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

	"hearsay/internal/role"
	"hearsay/lab/internal/fleet"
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
	// Linux sends the node its parent-death signal when the thread that started it exits, so keep that thread alive.
	runtime.LockOSThread()
	syscall.CloseOnExec(lifelineFD)
	syscall.CloseOnExec(reportFD)
	report := os.NewFile(reportFD, "report")
	ctx, release := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer release()
	go func() {
		// Block until the lab closes the pipe or dies. An error means the same.
		_, _ = io.Copy(io.Discard, os.NewFile(lifelineFD, "lifeline"))
		release()
	}()
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", os.Args[1])
	cmd.Stdin = os.Stdin
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	adoptOrphans(cmd)
	role.Detach(cmd)
	// Errors from writing to report are ignored. They mean that the lab has exited, so nothing reads the report.
	if err := cmd.Start(); err != nil {
		_, _ = fmt.Fprintln(report, "0\n", err)
		return 1
	}
	_, _ = fmt.Fprintln(report, cmd.Process.Pid)
	_ = cmd.Wait() // cmd.ProcessState has the exit status.
	signalGroup(cmd.Process.Pid, syscall.SIGKILL)
	killOrphans()
	_, _ = fmt.Fprintln(report, cmd.ProcessState)
	return 0
}

func signalGroup(group int, s syscall.Signal) {
	if group > 1 {
		_ = syscall.Kill(-group, s) // The process group may have exited already.
	}
}

// kept is the lab's handle on a node process and its keeper, the supervisor process that kills the node if the lab
// dies.
type kept struct {
	pipes
	keeper   *exec.Cmd
	lifeline *os.File
	report   *os.File
	group    atomic.Int64  // The node's process group ID. It is 0 unless the node is running.
	started  chan struct{} // closed when group was reported
}

// spawn starts a command. variable is an addition to its environment, as NAME=VALUE.
func spawn(command, variable string) (k *kept, err error) {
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
	cmd.Env = append(os.Environ(), env, variable)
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
	_ = k.keeper.Wait() // k.keeper.ProcessState has the exit status.
	return cmp.Or(strings.TrimSpace(lines.Text()), k.keeper.ProcessState.String())
}

// working reports whether the keeper is still starting, or the node is busy.
func (k *kept) working() bool {
	group := int(k.group.Load())
	return group == 0 || runnable(group)
}

// release kills the node. It closes the pipe that the node's supervisor process watches, and the supervisor then kills
// the node and its descendants.
func (k *kept) release() { closeAll(k.lifeline) }

var signals = map[fleet.FaultKind]syscall.Signal{fleet.Stop: syscall.SIGTERM, fleet.Pause: syscall.SIGSTOP, fleet.Resume: syscall.SIGCONT}

func (k *kept) signal(fault fleet.FaultKind) error {
	<-k.started
	signalGroup(int(k.group.Load()), signals[fault])
	return nil
}
