package consumer

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// procEntry holds the fields that we need from /proc/PID/stat.
type procEntry struct {
	procID
	parent, group int
}

// procID identifies a process permanently. A PID alone can be reused.
type procID struct {
	pid     int
	started string
}

// These are the indexes of fields in /proc/PID/stat, counted from the field after the process name (proc_pid_stat(5)).
const (
	statState   = 0
	statParent  = 1
	statGroup   = 2
	statStarted = 19
)

// liveProcesses lists all processes except zombies. The list is empty if /proc is missing or belongs to another PID
// namespace.
func liveProcesses() (list []procEntry) {
	if self, _ := os.Readlink("/proc/self"); self != strconv.Itoa(os.Getpid()) {
		return nil
	}
	entries, _ := os.ReadDir("/proc") // after an error, use the entries that were read
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		stat, _ := os.ReadFile("/proc/" + entry.Name() + "/stat") // the process may have exited
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		if len(fields) <= statStarted || fields[statState] == "Z" {
			continue
		}
		p := procEntry{procID: procID{pid, fields[statStarted]}}
		p.parent, _ = strconv.Atoi(fields[statParent]) // these fields are always numbers
		p.group, _ = strconv.Atoi(fields[statGroup])
		list = append(list, p)
	}
	return list
}

// family tracks a command and all its descendants. groups has the command's own process group,
// followed by any groups that its descendants have moved to.
type family struct {
	groups []int
	// members has the processes found so far. It lets search recognize a descendant that changes
	// its group after its parent has exited.
	members map[procID]bool
}

func newFamily(group int) *family { return &family{groups: []int{group}, members: map[procID]bool{}} }

// search adds newly found process groups to the family. It reports whether any process of the family is still alive.
func (f *family) search() (alive bool) {
	list := liveProcesses()
	if len(list) == 0 {
		return anyExists(f.groups)
	}
	own := syscall.Getpgrp()
	found := map[int]bool{}
	for grown := true; grown; {
		grown = false
		for _, p := range list {
			known := slices.Contains(f.groups, p.group)
			related := known || f.members[p.procID] || found[p.parent]
			if !related || found[p.pid] || p.group <= 1 || p.group == own {
				continue
			}
			grown = true
			found[p.pid] = true
			f.members[p.procID] = true
			if !known {
				f.groups = append(f.groups, p.group)
			}
		}
	}
	return len(found) > 0
}

// runsFor reports whether the process group is running the --exec command for the message with this
// id. It looks for HEARSAY_ID=id in the environment of the group's processes.
func runsFor(group int, id string) bool {
	variable := []byte(idVariable + "=" + id + "\x00")
	return slices.ContainsFunc(liveProcesses(), func(p procEntry) bool {
		if p.group != group || group == syscall.Getpgrp() {
			return false
		}
		variables, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", p.pid)) // unreadable for another user's process
		return bytes.Contains(variables, variable)
	})
}
