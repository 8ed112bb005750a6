package job

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/windows"
)

// These are what debuggers and the Resource Monitor use. The documented API suspends only single threads.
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

// Suspend stops all threads of a process. Windows counts the calls: each needs its Resume.
func Suspend(p *os.Process) error {
	return withHandle(p, func(process windows.Handle) error { return call(ntSuspendProcess, process) })
}

// Resume undoes one Suspend.
func Resume(p *os.Process) error {
	return withHandle(p, func(process windows.Handle) error { return call(ntResumeProcess, process) })
}

// maxSuspended is how many processes of one job can be suspended. More are an error.
const maxSuspended = 1024

// processList is JOBOBJECT_BASIC_PROCESS_ID_LIST.
type processList struct {
	_      uint32
	listed uint32
	ids    [maxSuspended]uintptr
}

// Suspension is the suspended processes of a job, by their numbers.
type Suspension map[uintptr]windows.Handle

// Suspend stops all processes of the job. After an error none is stopped.
func (j *Job) Suspend() (Suspension, error) {
	s := Suspension{}
	// A process may start another before it stops, so look until there is no new one.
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

// Resume lets the processes go on, and empties the suspension.
func (s Suspension) Resume() {
	for _, process := range s {
		_ = call(ntResumeProcess, process) // it may have been killed
		closeHandles(process)
	}
	clear(s)
}
