package footprint

import (
	"os"
	"reflect"
	"strconv"
	"strings"
	"syscall"
)

// UnmapProgram takes the unchanged pages of the program file out of the process. They stay in the page cache, which the kernel
// may use for something else, and the next use maps one again. So this frees no memory by itself, and reads nothing from a disk.
func UnmapProgram() error {
	smaps, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		return err
	}
	for _, m := range cleanMappings(string(smaps), reflect.ValueOf(UnmapProgram).Pointer()) {
		if _, _, errno := syscall.Syscall(syscall.SYS_MADVISE, m.start, m.end-m.start, syscall.MADV_DONTNEED); errno != 0 {
			return os.NewSyscallError("madvise", errno)
		}
	}
	return nil
}

// mapping is a range of addresses, as smaps describes it.
type mapping struct {
	start, end uintptr
	file       string // its device and inode; empty if it has no file
	writable   bool
	zeroCounts int // how many of its fields Anonymous and Swap are 0
}

// isClean reports whether all pages of m can be read from its file again. A mapping that is read-only now may have changed
// pages, which madvise would discard: the relocations of a position-independent program, or a debugger's breakpoints.
func (m *mapping) isClean() bool { return m.file != "" && !m.writable && m.zeroCounts == 2 }

// cleanMappings returns the clean mappings of the file that is mapped at an address.
func cleanMappings(smaps string, address uintptr) (clean []mapping) {
	all := parseMappings(smaps)
	var file string
	for _, m := range all {
		if m.start <= address && address < m.end {
			file = m.file
		}
	}
	for _, m := range all {
		if m.file == file && m.isClean() {
			clean = append(clean, m)
		}
	}
	return clean
}

// parseMappings reads the format of proc_pid_smaps(5). It returns none if a line is of an unknown form.
func parseMappings(smaps string) (all []mapping) {
	for line := range strings.Lines(smaps) {
		name, value, _ := strings.Cut(line, " ")
		switch {
		case !strings.HasSuffix(name, ":"):
			m, ok := parseHeading(line)
			if !ok {
				return nil
			}
			all = append(all, m)
		case len(all) > 0 && (name == "Anonymous:" || name == "Swap:") && strings.TrimSpace(value) == "0 kB":
			all[len(all)-1].zeroCounts++
		}
	}
	return all
}

// parseHeading reads a line such as "00400000-00e17000 r-xp 00000000 fe:00 1234 /usr/bin/hearsay".
func parseHeading(line string) (m mapping, ok bool) {
	fields := strings.Fields(line)
	if len(fields) < 5 {
		return m, false
	}
	first, last, _ := strings.Cut(fields[0], "-")
	start, startErr := strconv.ParseUint(first, 16, strconv.IntSize)
	end, endErr := strconv.ParseUint(last, 16, strconv.IntSize)
	m = mapping{start: uintptr(start), end: uintptr(end), writable: strings.Contains(fields[1], "w")}
	if device, inode := fields[3], fields[4]; inode != "0" {
		m.file = device + " " + inode
	}
	return m, startErr == nil && endErr == nil
}
