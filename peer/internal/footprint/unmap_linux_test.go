package footprint

import (
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestOnlyUnchangedPagesOfTheProgramAreUnmapped(t *testing.T) {
	entry := func(heading string, anonymous, swap int) string {
		return fmt.Sprintf("%s\nRss:   64 kB\nAnonymous:   %d kB\nSwap:   %d kB\nSwapPss:   0 kB\nVmFlags: rd mr\n", heading, anonymous, swap)
	}
	const code = "1000-2000 r-xp 00000000 fe:00 7 /bin/a peer (deleted)"
	const constants = "2000-3000 r--p 00001000 fe:00 7 /bin/a peer (deleted)"
	text := entry(code, 0, 0)
	for name, c := range map[string]struct {
		smaps string
		want  []uintptr
	}{
		"code and constants":     {text + entry(constants, 0, 0), []uintptr{0x1000, 0x2000}},
		"relocations":            {text + entry(constants, 4, 0), []uintptr{0x1000}},
		"relocations in swap":    {text + entry(constants, 0, 4), []uintptr{0x1000}},
		"a breakpoint":           {entry(code, 4, 0) + entry(constants, 0, 0), []uintptr{0x2000}},
		"variables":              {text + entry("3000-4000 rw-p 00002000 fe:00 7 /bin/peer", 0, 0), []uintptr{0x1000}},
		"another file":           {text + entry("3000-4000 r--p 00000000 fe:00 8 /lib/libc.so", 0, 0), []uintptr{0x1000}},
		"unpacked into memory":   {entry("1000-2000 r-xp 00000000 00:00 0", 0, 0), nil},
		"a kernel without count": {code + "\nRss: 64 kB\n", nil},
		"an unknown line":        {text + "what is this\n", nil},
	} {
		var got []uintptr
		for _, m := range cleanMappings(c.smaps, 0x1800) {
			got = append(got, m.start)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the mappings at %x are unmapped, want %x", name, got, c.want)
		}
	}
}

// residentFileKiB is how much of files the process has mapped.
func residentFileKiB(t *testing.T) (size int) {
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(status), "RssFile:")
	if _, err := fmt.Sscan(rest, &size); err != nil || size == 0 {
		t.Skip("the system counts no resident pages of files")
	}
	return size
}

func TestUnmappingLowersResidentMemory(t *testing.T) {
	smaps, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		t.Skip(err)
	}
	memory, err := os.Open("/proc/self/mem")
	if err != nil {
		t.Skip(err)
	}
	defer func() { _ = memory.Close() }()
	for _, m := range cleanMappings(string(smaps), reflect.ValueOf(UnmapProgram).Pointer()) {
		if _, err := memory.ReadAt(make([]byte, m.end-m.start), int64(m.start)); err != nil { // maps every page
			t.Fatal(err)
		}
	}
	before := residentFileKiB(t)
	if err := UnmapProgram(); err != nil {
		t.Fatal(err)
	}
	if after := residentFileKiB(t); after >= before {
		t.Errorf("%d KiB of files are resident, and %d were before", after, before)
	}
}
