//go:build !linux

package machine

// Resident is the memory that the process has from the system, as Go's runtime knows it.
func Resident() int64 { return RuntimeBytes() }

func limitedMemory(available int64) int64 { return available }

func LargePages(int64) {}
