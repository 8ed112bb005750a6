package exit

import (
	"os"
	"os/signal"
	"syscall"
	"time"
)

// signalBase plus the number of a signal is the exit code with which a shell reports that signal.
const signalBase = 128

// BySignal ends the process by a signal that it has caught. A shell stops its script at Ctrl+C only
// if the signal itself has ended the command.
//
// That is impossible on Windows, for a container's first process, and for a signal that was ignored
// at the start. BySignal then returns the exit code that stands for the signal.
func BySignal(caught os.Signal) int {
	signal.Reset(caught)
	self, err := os.FindProcess(os.Getpid())
	fatal := os.Getpid() != 1 && !signal.Ignored(caught)
	if err == nil && fatal && self.Signal(caught) == nil {
		time.Sleep(time.Second) // Another thread may get the signal.
	}
	number, _ := caught.(syscall.Signal)
	return signalBase + int(number)
}
