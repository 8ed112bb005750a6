package job

import (
	"errors"
	"os"
	"runtime"
	"strings"
	"unicode/utf16"
	"unsafe"

	"golang.org/x/sys/windows"
)

// attributeJobList is PROC_THREAD_ATTRIBUTE_JOB_LIST, which package windows lacks.
const attributeJobList = 0x0002000d

// Start starts a program that is in the job from the moment it is created, which package exec cannot do. So no process escapes
// the job, even if this process is killed during the call. The program does not receive Ctrl+C. The handles of its three
// standard streams must be inheritable, as those from os.Pipe are. env is its whole environment.
func (j *Job) Start(program, commandLine string, env []string, stdin, stdout, stderr *os.File) (*os.Process, error) {
	name, errName := windows.UTF16PtrFromString(program)
	line, errLine := windows.UTF16PtrFromString(commandLine)
	if err := errors.Join(errName, errLine); err != nil {
		return nil, err
	}
	attributes, err := windows.NewProcThreadAttributeList(2)
	if err != nil {
		return nil, err
	}
	defer attributes.Delete()
	streams := [...]windows.Handle{windows.Handle(stdin.Fd()), windows.Handle(stdout.Fd()), windows.Handle(stderr.Fd())}
	defer runtime.KeepAlive([]*os.File{stdin, stdout, stderr})
	err = errors.Join(
		attributes.Update(windows.PROC_THREAD_ATTRIBUTE_HANDLE_LIST, unsafe.Pointer(&streams), unsafe.Sizeof(streams)),
		attributes.Update(attributeJobList, unsafe.Pointer(&j.handle), unsafe.Sizeof(j.handle)),
	)
	if err != nil {
		return nil, err
	}
	startup := &windows.StartupInfoEx{
		StartupInfo:             windows.StartupInfo{Flags: windows.STARTF_USESTDHANDLES, StdInput: streams[0], StdOutput: streams[1], StdErr: streams[2]},
		ProcThreadAttributeList: attributes.List(),
	}
	startup.Cb = uint32(unsafe.Sizeof(*startup))
	const flags = windows.EXTENDED_STARTUPINFO_PRESENT | windows.CREATE_NEW_PROCESS_GROUP | windows.CREATE_UNICODE_ENVIRONMENT
	block := utf16.Encode([]rune(strings.Join(env, "\x00") + "\x00\x00"))
	var created windows.ProcessInformation
	if err := windows.CreateProcess(name, line, nil, nil, true, flags, &block[0], nil, &startup.StartupInfo, &created); err != nil {
		return nil, &os.PathError{Op: "start", Path: program, Err: err}
	}
	defer closeHandles(created.Thread, created.Process) // the open handle prevents reuse of the process ID
	return os.FindProcess(int(created.ProcessId))
}

func closeHandles(handles ...windows.Handle) {
	for _, handle := range handles {
		_ = windows.CloseHandle(handle) // this cannot fail for a valid handle
	}
}
