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
	// endBytes is the number of bytes at the end of the output that are checksummed to recognize the same file again.
	endBytes = 64
	// beyondMost limits how much output after the saved position a restarted peer scans for lines
	// that it has already printed. The position is synced once a second, and this is more than one
	// second's output.
	beyondMost = 64 << 20
)

// outputFile is standard output, if that is a regular file. A regular file can be inspected after a crash to see what was
// printed. For any other kind of output, the *outputFile is nil.
type outputFile struct {
	out    *os.File
	reader *os.File // the same file, opened for reading; nil if that is not possible
	asJSON bool

	// beyond has the lines that the last run printed after its last saved position, as a count for
	// each line's hash. Their messages are delivered again, but must not be printed again.
	beyond map[uint64]int
	seed   maphash.Seed
	opened time.Time
}

// outputEnd identifies the end of the output file at some point in time.
type outputEnd struct {
	length   int64
	checksum uint32 // the checksum of the last endBytes bytes; 0 if they cannot be read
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
		f.reader, _ = os.Open(fmt.Sprintf("/proc/self/fd/%d", file.Fd())) // if this fails, lines may be repeated
	}
	return f
}

// end returns the current end of the file.
func (f *outputFile) end() outputEnd {
	if f == nil {
		return outputEnd{}
	}
	return f.endAt(f.length())
}

func (f *outputFile) length() int64 {
	length, _ := f.out.Seek(0, io.SeekEnd) // seeking is harmless, because output is written at the end
	return length
}

func (f *outputFile) endAt(length int64) outputEnd {
	if f.reader == nil {
		return outputEnd{length: length}
	}
	last := make([]byte, min(length, endBytes))
	n, _ := f.reader.ReadAt(last, length-int64(len(last))) // a short read changes the checksum
	return outputEnd{length, crc32.ChecksumIEEE(last[:n])}
}

// reaches reports whether the file still contains the data up to end, judging by its length and the checksum.
func (f *outputFile) reaches(end outputEnd) bool {
	return f != nil && end.length >= 0 && f.length() >= end.length && f.endAt(end.length) == end
}

// readBeyond fills f.beyond with the lines that the output file has after end, the point of the
// last saved position. It truncates an incomplete last line, because that line will be printed
// again.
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
	// If end.length is 0, no checksum proves that this is the file of the last run, so do not
	// truncate it.
	if end.length > 0 && len(whole) < len(rest) {
		_ = f.out.Truncate(end.length + int64(len(whole))) // if this fails, the incomplete line stays
		f.length()
	}
}

// hash returns a hash that identifies a message's line, whichever run printed it. For JSON it covers only the first field, the
// message ID.
func (f *outputFile) hash(line []byte) uint64 {
	if f.asJSON {
		line, _, _ = bytes.Cut(line, []byte(","))
	}
	return maphash.Bytes(f.seed, line)
}

// takeLine reports whether the last run already printed this line after its last saved position. A
// match is used up, so if the file has a line twice, two identical messages are suppressed and a
// third is printed.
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
		_ = f.reader.Close() // the file was only read
	}
}
