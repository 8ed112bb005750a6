//go:build unix && !linux

package consumer

// family is the process group of a command. Without /proc, those to which its descendants have moved are not known.
type family struct{ groups []int }

func newFamily(group int) *family { return &family{groups: []int{group}} }

// search reports whether a process of the family is left.
func (f *family) search() (alive bool) { return anyExists(f.groups) }

// runsFor cannot tell whether a process group is a command for this message.
func runsFor(int, string) bool { return false }
