//go:build unix && !linux

package consumer

// family holds the process group of a command. Without /proc, descendants that move to another
// process group cannot be found.
type family struct{ groups []int }

func newFamily(group int) *family { return &family{groups: []int{group}} }

// search reports whether the command's process group still has a process.
func (f *family) search() (alive bool) { return anyExists(f.groups) }

// runsFor always returns false. Without /proc, it cannot check whether a process group is running
// the command for a given message.
func runsFor(int, string) bool { return false }
