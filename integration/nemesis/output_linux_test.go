package nemesis_test

import (
	"bufio"
	"io"
	"os"
	"slices"
)

// An output is the part of a file of JSON lines that is parsed. Floods make the files too large to parse at each poll.
type output struct {
	size int64
	got  []delivery
}

// printed returns the deliveries in a file, without a last one that is still being written.
func (w *workspace) printed(name string, session int) []delivery {
	w.t.Helper()
	if w.outputs[name] == nil {
		w.outputs[name] = &output{}
	}
	o := w.outputs[name]
	file, err := os.Open(w.path(name))
	w.must(err)
	defer func() { _ = file.Close() }()
	_, err = file.Seek(o.size, io.SeekStart)
	w.must(err)
	for lines := bufio.NewReaderSize(file, 2*paddingBytes); ; {
		line, err := lines.ReadString('\n')
		if err == io.EOF {
			return slices.Clip(o.got)
		}
		w.must(err)
		o.size += int64(len(line))
		o.got = append(o.got, parseLines(line, session)...)
	}
}
