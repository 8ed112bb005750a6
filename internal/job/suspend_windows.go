package job

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/windows"
)

// These undocumented functions suspend and resume a whole process. Debuggers and the Resource Monitor use them. The documented
// API suspends only single threads.
var (
	ntdll            = windows.NewLazySystemDLL("ntdll.dll")
	ntSuspendProcess = ntdll.NewProc("NtSuspendProcess")
	ntResumeProcess  = ntdll.NewProc("NtResumeProcess")
)

func call(proc *windows.LazyProc, process windows.Handle) error {
	if err := proc.Find(); err != nil {
		return err
	}
	if status, _, _ := proc.Call(uintptr(process)); status != 0 {
		return fmt.Errorf("%s: %w", proc.Name, windows.NTStatus(status))
	}
	return nil
}

// Suspend stops all threads of a process. Windows counts the calls, so each Suspend needs a matching Resume.
func Suspend(p *os.Process) error {
	return withHandle(p, func(process windows.Handle) error { return call(ntSuspendProcess, process) })
}

// Resume undoes one Suspend.
func Resume(p *os.Process) error {
	return withHandle(p, func(process windows.Handle) error { return call(ntResumeProcess, process) })
}

// maxSuspended is the most processes of one job that can be suspended. With more, Job.Suspend returns an error.
const maxSuspended = 1024

// processList is JOBOBJECT_BASIC_PROCESS_ID_LIST.
type processList struct {
	_      uint32
	listed uint32
	ids    [maxSuspended]uintptr
}

// Suspension holds the handles of a job's suspended processes, keyed by process ID.
type Suspension map[uintptr]windows.Handle

// Suspend stops all processes of the job. If it returns an error, no process is left suspended.
func (j *Job) Suspend() (Suspension, error) {
	s := Suspension{}
	// A process may start another one before it is suspended, so repeat until no new process appears.
	for before := -1; len(s) > before; {
		before = len(s)
		list, err := query[processList](j, windows.JobObjectBasicProcessIdList)
		for i := 0; err == nil && i < int(list.listed); i++ {
			err = s.add(list.ids[i])
		}
		if err != nil {
			s.Resume()
			return nil, fmt.Errorf("suspend the processes of a job: %w", err)
		}
	}
	return s, nil
}

// add suspends a process, unless it is suspended or has ended.
func (s Suspension) add(id uintptr) error {
	if _, suspended := s[id]; suspended {
		return nil
	}
	process, err := windows.OpenProcess(windows.PROCESS_SUSPEND_RESUME, false, uint32(id))
	if errors.Is(err, windows.ERROR_INVALID_PARAMETER) {
		return nil
	}
	if err != nil {
		return err
	}
	s[id] = process
	if err := call(ntSuspendProcess, process); !errors.Is(err, windows.STATUS_PROCESS_IS_TERMINATING) {
		return err
	}
	return nil
}

// Resume resumes the processes, and empties s.
func (s Suspension) Resume() {
	for _, process := range s {
		_ = call(ntResumeProcess, process) // the process may have been killed
		closeHandles(process)
	}
	clear(s)
}
