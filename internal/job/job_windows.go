package job

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

// Job holds processes, and all that they start. Windows kills them when the job is closed, or when this process ends in any way.
type Job struct{ handle windows.Handle }

// New returns an empty job.
func New() (*Job, error) {
	handle, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return nil, fmt.Errorf("create a job object: %w", err)
	}
	j := &Job{handle}
	if err := j.limit(windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE); err != nil {
		j.Close()
		return nil, fmt.Errorf("set up a job object: %w", err)
	}
	return j, nil
}

func (j *Job) limit(flags uint32) error {
	limits := new(windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION)
	limits.BasicLimitInformation.LimitFlags = flags
	// The call takes the address as a number, so the limits must not be on a stack, which may move.
	var pin runtime.Pinner
	pin.Pin(limits)
	defer pin.Unpin()
	_, err := windows.SetInformationJobObject(j.handle, windows.JobObjectExtendedLimitInformation, uintptr(unsafe.Pointer(limits)), uint32(unsafe.Sizeof(*limits)))
	return err
}

// query returns a class of information, whose layout is T.
func query[T any](j *Job, class int32) (*T, error) {
	info := new(T)
	var pin runtime.Pinner // as in limit
	pin.Pin(info)
	defer pin.Unpin()
	return info, windows.QueryInformationJobObject(j.handle, class, uintptr(unsafe.Pointer(info)), uint32(unsafe.Sizeof(*info)), nil)
}

// Add puts a running process into the job. What it has started before stays outside.
func (j *Job) Add(p *os.Process) error {
	return withHandle(p, func(process windows.Handle) error { return windows.AssignProcessToJobObject(j.handle, process) })
}

func withHandle(p *os.Process, do func(windows.Handle) error) (err error) {
	gone := p.WithHandle(func(handle uintptr) { err = do(windows.Handle(handle)) })
	return errors.Join(gone, err)
}

// Kill begins to end all processes of the job.
func (j *Job) Kill() {
	_ = windows.TerminateJobObject(j.handle, 1) // they may have ended just now
}

// Close kills the processes. The job must not be used afterwards.
func (j *Job) Close() {
	_ = windows.CloseHandle(j.handle) // it is valid
}

// Abandon is Close, but leaves the processes running.
func (j *Job) Abandon() {
	_ = j.limit(0) // New could set it
	j.Close()
}

// accounting is JOBOBJECT_BASIC_ACCOUNTING_INFORMATION. Times are in units of 100 ns.
type accounting struct {
	userTime, kernelTime int64
	_                    [2]int64
	_                    [2]uint32
	activeProcesses      uint32
	_                    uint32
}

// Usage is what a job's processes have done.
type Usage struct {
	Running int
	CPU     time.Duration // also of those that have ended
}

// Usage returns the job's usage so far.
func (j *Job) Usage() (Usage, error) {
	a, err := query[accounting](j, windows.JobObjectBasicAccountingInformation)
	return Usage{Running: int(a.activeProcesses), CPU: time.Duration(a.userTime+a.kernelTime) * 100}, err
}
