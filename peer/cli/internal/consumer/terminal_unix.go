//go:build unix

package consumer

import (
	"os"
	"os/exec"
	"runtime"
	"syscall"
)

// detachTerminal makes cmd start without a controlling terminal, as it would in a service. A prompt
// on /dev/tty then fails. Otherwise the kernel would stop the command silently, because its process
// group is not in the terminal's foreground. The caller must call done after it has started cmd.
//
// cmd must come from shellCommand, with a file as its standard input and the gate as descriptor 3.
func detachTerminal(cmd *exec.Cmd) (done func()) {
	terminal, err := os.Open("/dev/tty")
	if err != nil { // this process has no controlling terminal
		return func() {}
	}
	payload, isFile := cmd.Stdin.(*os.File)
	if runtime.GOOS == "linux" && isFile {
		// A new session would do harm here. Its leader would acquire any serial port that it opens,
		// and hang that up for all programs when it exits. Noctty needs the terminal as descriptor 0,
		// so the payload is passed as descriptor 4, and the shell moves it back.
		cmd.SysProcAttr.Noctty = true
		cmd.Stdin = terminal
		cmd.ExtraFiles = append(cmd.ExtraFiles, payload)
		cmd.Args[2] += " <&4 4<&-"
	} else {
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // this also makes a new process group
	}
	return func() { _ = terminal.Close() } // it was never written
}
