package console

import (
	"bytes"
	"slices"
)

const (
	// maxRecalled is how many entered lines Up can recall. Older lines are forgotten.
	maxRecalled = 500
	// maxRecalledBytes limits their total size in the same way. It has room for the longest line.
	maxRecalledBytes = MaxLine
)

// history has the lines that were entered, for Up and Down. The zero value is empty.
type history struct {
	lines [][]byte // The oldest line is the first.
	size  int      // size is the number of bytes in lines.
	depth int      // depth is how many lines back the recalled line is, or zero.
	draft []byte   // draft is what the user had typed before the first Up.
}

// add records an entered line, unless it is empty or repeats the last one.
func (h *history) add(line []byte) {
	h.depth = 0
	h.draft = nil
	if len(line) == 0 || len(h.lines) > 0 && bytes.Equal(line, h.lines[len(h.lines)-1]) {
		return
	}
	h.lines = append(h.lines, bytes.Clone(line))
	h.size += len(line)
	for len(h.lines) > maxRecalled || h.size > maxRecalledBytes {
		h.size -= len(h.lines[0])
		h.lines = slices.Delete(h.lines, 0, 1)
	}
}

// recall returns the line that is the given number of steps older than the current one. If there is
// no such line, it returns the current one.
func (h *history) recall(steps int, current []byte) []byte {
	depth := h.depth + steps
	if depth < 0 || depth > len(h.lines) {
		return current
	}
	if h.depth == 0 {
		h.draft = current
	}
	h.depth = depth
	if depth == 0 {
		return h.draft
	}
	return bytes.Clone(h.lines[len(h.lines)-depth])
}
