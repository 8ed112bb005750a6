package role

import (
	"errors"
	"os/exec"
	"syscall"

	"golang.org/x/sys/windows"
)

func detach(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}

// gone also asks for the state of the process, since one that has ended keeps its number while anybody has a handle of it.
func gone(pid int) bool {
	process, err := windows.OpenProcess(windows.SYNCHRONIZE, false, uint32(pid))
	if err != nil {
		return errors.Is(err, windows.ERROR_INVALID_PARAMETER) // no process has that number
	}
	state, _ := windows.WaitForSingleObject(process, 0) // a failure is a state too
	_ = windows.CloseHandle(process)                    // it is valid
	return state == windows.WAIT_OBJECT_0
}
