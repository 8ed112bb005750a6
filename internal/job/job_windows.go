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

// Job holds processes and all their descendants. Windows kills them when the job is closed, or when this process ends in any
// way.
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
	// Pin the struct. The call takes its address as a uintptr, so it must not be on a goroutine stack, which may move.
	var pin runtime.Pinner
	pin.Pin(limits)
	defer pin.Unpin()
	_, err := windows.SetInformationJobObject(j.handle, windows.JobObjectExtendedLimitInformation, uintptr(unsafe.Pointer(limits)), uint32(unsafe.Sizeof(*limits)))
	return err
}

// query returns information about the job. T must be the struct type of the given information class.
func query[T any](j *Job, class int32) (*T, error) {
	info := new(T)
	// The call takes the struct's address as a uintptr, so the struct must not move.
	var pin runtime.Pinner
	pin.Pin(info)
	defer pin.Unpin()
	return info, windows.QueryInformationJobObject(j.handle, class, uintptr(unsafe.Pointer(info)), uint32(unsafe.Sizeof(*info)), nil)
}

// Add puts a running process into the job. Processes that it has already started stay outside the job.
func (j *Job) Add(p *os.Process) error {
	return withHandle(p, func(process windows.Handle) error { return windows.AssignProcessToJobObject(j.handle, process) })
}

func withHandle(p *os.Process, do func(windows.Handle) error) (err error) {
	gone := p.WithHandle(func(handle uintptr) { err = do(windows.Handle(handle)) })
	return errors.Join(gone, err)
}

// Kill starts terminating all processes of the job. It does not wait for them.
func (j *Job) Kill() {
	_ = windows.TerminateJobObject(j.handle, 1) // the processes may have just ended
}

// Close kills the processes. The job must not be used afterwards.
func (j *Job) Close() {
	_ = windows.CloseHandle(j.handle) // this cannot fail for a valid handle
}

// Abandon is like Close, but leaves the processes running.
func (j *Job) Abandon() {
	_ = j.limit(0) // this should not fail, because the same call succeeded in New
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

// Usage is the resource usage of a job's processes.
type Usage struct {
	Running int
	CPU     time.Duration // includes processes that have ended
}

// Usage returns the job's usage so far.
func (j *Job) Usage() (Usage, error) {
	a, err := query[accounting](j, windows.JobObjectBasicAccountingInformation)
	return Usage{Running: int(a.activeProcesses), CPU: time.Duration(a.userTime+a.kernelTime) * 100}, err
}
