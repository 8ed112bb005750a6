package browser

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

const isolatedVariable = "HEARSAY_BROWSER_ISOLATED"

// isolate runs the tests again in a network namespace that has only loopback, and exits. It returns in that second process.
// Chromium aborts all requests when any interface changes, as one does whenever a container starts on the machine.
func isolate() {
	if os.Getenv(isolatedVariable) != "" {
		if err := loopbackUp(); err != nil {
			fmt.Fprintln(os.Stderr, "bring up loopback:", err)
			os.Exit(1)
		}
		return
	}
	runtime.LockOSThread() // the death signal follows the thread that started the child
	cmd := exec.Command("/proc/self/exe", os.Args[1:]...)
	cmd.Env = append(os.Environ(), isolatedVariable+"=1")
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	err := cmd.Run()
	if _, failed := errors.AsType[*exec.ExitError](err); failed {
		os.Exit(1)
	}
	if err == nil {
		os.Exit(0)
	}
	runtime.UnlockOSThread()
	fmt.Fprintf(os.Stderr, "no network namespace (%v): a container that starts meanwhile can fail a test with ERR_NETWORK_CHANGED\n", err)
}

func loopbackUp() error {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(socket) }()
	request, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	request.SetUint16(unix.IFF_UP | unix.IFF_LOOPBACK | unix.IFF_RUNNING)
	return unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, request)
}
