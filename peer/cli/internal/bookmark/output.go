package bookmark

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"hash/maphash"
	"io"
	"os"
	"runtime"
	"time"
)

const (
	// endBytes is how many of its last bytes tell one file of lines from another.
	endBytes = 64
	// beyondMost is how much of standard output is searched for lines that are there already: more than a second brings.
	beyondMost = 64 << 20
)

// outputFile is standard output where that is a regular file, which can tell what a crash has left of it. Nil is any other.
type outputFile struct {
	out    *os.File
	reader *os.File // the same file; nil where it cannot be opened again
	asJSON bool

	// The lines beyond the saved position, counted by their hashes. They are not printed again.
	beyond map[uint64]int
	seed   maphash.Seed
	opened time.Time
}

// outputEnd is how a file ended at some time.
type outputEnd struct {
	length   int64
	checksum uint32 // of its last bytes; 0 if they cannot be read
}

func openOutputFile(out io.Writer, asJSON bool) *outputFile {
	file, ok := out.(*os.File)
	if !ok {
		return nil
	}
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	f := &outputFile{out: file, asJSON: asJSON, seed: maphash.MakeSeed(), opened: time.Now()}
	if runtime.GOOS == "linux" {
		f.reader, _ = os.Open(fmt.Sprintf("/proc/self/fd/%d", file.Fd())) // without it, lines may be repeated
	}
	return f
}

// end is how the file ends now.
func (f *outputFile) end() outputEnd {
	if f == nil {
		return outputEnd{}
	}
	return f.endAt(f.length())
}

func (f *outputFile) length() int64 {
	length, _ := f.out.Seek(0, io.SeekEnd) // where it writes anyway
	return length
}

func (f *outputFile) endAt(length int64) outputEnd {
	if f.reader == nil {
		return outputEnd{length: length}
	}
	last := make([]byte, min(length, endBytes))
	n, _ := f.reader.ReadAt(last, length-int64(len(last))) // a short read shows in the checksum
	return outputEnd{length, crc32.ChecksumIEEE(last[:n])}
}

// reaches reports whether the file still has all that it had when it ended so.
func (f *outputFile) reaches(end outputEnd) bool {
	return f != nil && end.length >= 0 && f.length() >= end.length && f.endAt(end.length) == end
}

// readBeyond notes the lines that follow an earlier end. Half a line after them is removed, since it comes again.
func (f *outputFile) readBeyond(end outputEnd) {
	if !f.reaches(end) || f.reader == nil || f.length()-end.length > beyondMost {
		return
	}
	rest := make([]byte, f.length()-end.length)
	if _, err := f.reader.ReadAt(rest, end.length); err != nil {
		return
	}
	whole := rest[:bytes.LastIndexByte(rest, '\n')+1]
	f.beyond = map[uint64]int{}
	for line := range bytes.Lines(whole) {
		f.beyond[f.hash(line)]++
	}
	if end.length > 0 && len(whole) < len(rest) { // with length 0 nothing shows that it is the same file
		_ = f.out.Truncate(end.length + int64(len(whole))) // otherwise the half stays
		f.length()
	}
}

// hash is the same for a message's line in each run. Of JSON that is only the first field, the ID.
func (f *outputFile) hash(line []byte) uint64 {
	if f.asJSON {
		line, _, _ = bytes.Cut(line, []byte(","))
	}
	return maphash.Bytes(f.seed, line)
}

// takeLine reports whether the file has a message's line already. Each line of the file stands for one message.
func (f *outputFile) takeLine(line []byte, published time.Time) bool {
	if f == nil || len(f.beyond) == 0 || published.After(f.opened) {
		return false
	}
	hash := f.hash(line)
	count := f.beyond[hash]
	if count > 1 {
		f.beyond[hash]--
	} else {
		delete(f.beyond, hash)
	}
	return count > 0
}

func (f *outputFile) sync() error {
	if f == nil {
		return nil
	}
	return f.out.Sync()
}

func (f *outputFile) close() {
	if f != nil && f.reader != nil {
		_ = f.reader.Close() // it was only read
	}
}
