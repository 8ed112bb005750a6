// Package replay keeps the messages of a failed run of nodes, and makes a recording for the page from its folder.
//
//	record.go   the messages, while the run goes on and when it has failed
//	open.go     reading the folder
//	example.go  the verdict's examples, for the page's timeline
//	play.go     the run's events and spans, given to a watch again
package replay

import (
	"bufio"
	"cmp"
	"encoding/gob"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"hearsay/lab/internal/framelog"
	"hearsay/lab/internal/maelstrom"
)

const (
	fileFrames = "frames.jsonl"
	// fileSpool has the messages that the log has no room for, until the run ends. Only then is its first failure known.
	fileSpool = "frames.spool"
	// maxSpool bounds that file, in bytes. Later messages are kept only if they are among the run's last. header.Omitted counts them.
	maxSpool = 1 << 30
	// spillsWaiting is how many quarters of the log may wait for the disk. Then the nodes wait too.
	spillsWaiting = 4
)

// header is the first line of fileFrames.
type header struct {
	Kept    int `json:"kept"`
	Omitted int `json:"omitted"` // messages of the run that are too far from its first failure
}

// line is each further one.
type line struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	framelog.Packet
}

// Recorder has all messages of a run, up to maxSpool.
type Recorder struct {
	dir     string
	log     *framelog.Log
	spills  chan []framelog.Packet // nil once the recording has ended
	spooled chan error             // gets one result, when spills is closed and empty
}

// Record begins to keep the messages of a log in a run folder. Call Close in the end.
func Record(log *framelog.Log, dir string) *Recorder {
	spills := make(chan []framelog.Packet, spillsWaiting)
	r := &Recorder{dir: dir, log: log, spills: spills, spooled: make(chan error, 1)}
	log.Spill(func(old []framelog.Packet) { spills <- old })
	go func() {
		r.spooled <- r.spool(spills)
		for range spills { // after an error, or beyond maxSpool
		}
	}()
	return r
}

func (r *Recorder) spool(spills <-chan []framelog.Packet) (err error) {
	file, err := os.Create(filepath.Join(r.dir, fileSpool))
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, file.Close()) }()
	encoder := gob.NewEncoder(file)
	for packets := range spills {
		if err := encoder.Encode(packets); err != nil {
			return err
		}
		if size, err := file.Seek(0, io.SeekCurrent); err != nil || size > maxSpool {
			return err
		}
	}
	return nil
}

// end ends the recording, and returns the messages that are not in the spool.
func (r *Recorder) end() (newest []framelog.Packet, err error) {
	newest = r.log.EndSpill()
	close(r.spills)
	r.spills = nil
	return newest, <-r.spooled
}

// Keep writes the messages around a moment into the folder. Call it once, before the folder is saved.
func (r *Recorder) Keep(around time.Time) error {
	defer r.Close()
	newest, err := r.end()
	if err != nil {
		return err
	}
	excerpt := framelog.Excerpt{Around: framelog.Millis(around)}
	if err := r.readSpool(&excerpt); err != nil {
		return err
	}
	sent := 0
	for _, p := range newest {
		excerpt.Add(p)
		sent = int(p.Number)
	}
	file, err := os.Create(filepath.Join(r.dir, fileFrames))
	if err != nil {
		return err
	}
	kept := len(excerpt.Packets)
	return errors.Join(writeFrames(file, header{Kept: kept, Omitted: sent - kept}, excerpt.Packets), file.Close())
}

func (r *Recorder) readSpool(into *framelog.Excerpt) error {
	file, err := os.Open(filepath.Join(r.dir, fileSpool))
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // it was only read
	decoder := gob.NewDecoder(file)
	for {
		var packets []framelog.Packet
		if err := decoder.Decode(&packets); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		for _, p := range packets {
			if !into.Add(p) {
				return nil
			}
		}
	}
}

func writeFrames(to io.Writer, h header, packets []framelog.Packet) error {
	w := bufio.NewWriter(to)
	encoder := json.NewEncoder(w)
	if err := encoder.Encode(h); err != nil {
		return err
	}
	for _, p := range packets {
		if err := encoder.Encode(line{Src: maelstrom.Name(p.From), Dest: maelstrom.Name(p.To), Packet: p}); err != nil {
			return err
		}
	}
	return w.Flush()
}

// Close drops all that Keep has not written. It may be called again.
func (r *Recorder) Close() {
	if r.spills != nil {
		_, _ = r.end() // the messages are not wanted
	}
	_ = os.Remove(filepath.Join(r.dir, fileSpool)) // it may be gone already
}
