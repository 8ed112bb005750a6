package cli

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"hearsay/peer/internal/disk"
	"hearsay/peer/node"
)

// The position of standard output is in one file of the data folder. It has three slots, which are overwritten in place, so
// a full disk does no harm. The live slot follows each write of lines and is never synced: it is right after a kill. The
// two others take turns, once a second at most, after the lines are synced: one of them is whole after a power cut.
const (
	positionName = "stdout"
	slotSize     = 16 << 10 // more than the longest position
	liveSlot     = 2
	slotCount    = 3

	positionSyncEvery = time.Second
)

// bookmark is the content of a slot.
type bookmark struct {
	serial   uint64 // the highest is the newest; 0 for none
	position string
	end      outputEnd
}

func (b bookmark) encode() []byte {
	text := fmt.Appendf(nil, "%d %s %d %d", b.serial, b.position, b.end.length, b.end.checksum)
	return fmt.Appendf(text, " %d\n", crc32.ChecksumIEEE(text))
}

// decodeBookmark returns the zero bookmark for a slot that is empty or damaged.
func decodeBookmark(slot []byte) bookmark {
	var b bookmark
	line, _, _ := strings.Cut(string(slot), "\n")
	_, err := fmt.Sscan(line, &b.serial, &b.position, &b.end.length, &b.end.checksum)
	if err != nil || !bytes.HasPrefix(slot, b.encode()) {
		return bookmark{}
	}
	return b
}

// savedPosition keeps the position of standard output in the data folder, whose lock covers it.
type savedPosition struct {
	path    string
	output  *outputFile // nil unless standard output is a regular file
	log     *slog.Logger
	found   bookmark // where the last run ended
	damaged bool     // the file has no whole slot

	syncing sync.Mutex // held for a whole sync
	synced  uint64     // the serial in the newer synced slot
	turn    int64      // the other one
	listed  bool       // the file's name is synced

	mu     sync.Mutex
	file   *os.File // nil until it could be opened
	live   bookmark
	timer  *time.Timer // nil unless a sync is planned
	failed bool        // and the log says so
}

// openSavedPosition reads where the last run ended. Standard output is out.
func openSavedPosition(folder string, out io.Writer, asJSON bool, log *slog.Logger) *savedPosition {
	p := &savedPosition{path: filepath.Join(folder, positionName), output: openOutputFile(out, asJSON), log: log}
	data := make([]byte, slotCount*slotSize)
	file, err := os.Open(p.path)
	if err == nil {
		_, err = file.ReadAt(data, 0)
		_ = file.Close() // it was only read
	}
	unreadable := err != nil && err != io.EOF && !errors.Is(err, fs.ErrNotExist)
	safe := decodeBookmark(data[:slotSize])
	p.turn = 1
	if other := decodeBookmark(data[slotSize : 2*slotSize]); other.serial > safe.serial {
		safe = other
		p.turn = 0
	}
	p.found = safe
	if live := decodeBookmark(data[liveSlot*slotSize:]); live.serial > safe.serial {
		p.found = live
	}
	p.live.serial = p.found.serial
	p.damaged = p.found.serial == 0 && (unreadable || len(bytes.Trim(data, "\x00")) > 0)
	if !p.output.reaches(p.found.end) && safe.serial > 0 && p.output.reaches(safe.end) {
		p.found = safe // a power cut took the last lines
	}
	if p.found.serial > 0 {
		p.output.readBeyond(p.found.end)
	}
	return p
}

// subscribe begins where the last run ended.
func (p *savedPosition) subscribe(n *node.Node, history bool) *node.Subscription {
	if p.found.serial == 0 && !p.damaged {
		return n.Subscribe()
	}
	sub, err := n.Resume(p.found.position)
	if err != nil {
		p.log.Error("the position of standard output is damaged: what was published since the last run may not be printed", "file", p.path)
		return n.SubscribeWith(node.SubscribeOptions{History: history, Gap: true})
	}
	return sub
}

func (p *savedPosition) printedBefore(line []byte, published time.Time) bool {
	return p.output.takeLine(line, published)
}

// print writes lines to out, and then notes the position behind them. Without lines, as at the start and the end, it syncs.
func (p *savedPosition) print(out io.Writer, lines []byte, sub interface{ Position() string }) error {
	if err := writeLines(out, lines); err != nil {
		p.sync()
		return err
	}
	p.note(sub.Position(), p.output.end())
	if lines == nil {
		p.sync()
	}
	return nil
}

func (p *savedPosition) note(position string, end outputEnd) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.live = bookmark{p.live.serial + 1, position, end}
	if err := p.write(liveSlot, p.live); err != nil {
		p.complain(err)
	}
	if p.timer == nil {
		p.timer = time.AfterFunc(positionSyncEvery, p.sync)
	}
}

// write fills a slot. The file gets all its blocks when it is opened.
func (p *savedPosition) write(slot int64, b bookmark) error {
	if p.file == nil {
		file, err := os.OpenFile(p.path, os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			return err
		}
		size, err := file.Seek(0, io.SeekEnd)
		if err == nil {
			_, err = file.Write(make([]byte, max(0, slotCount*slotSize-size)))
		}
		if err != nil {
			return errors.Join(err, file.Close())
		}
		p.file = file
	}
	_, err := p.file.WriteAt(b.encode(), slot*slotSize)
	return err
}

func (p *savedPosition) complain(err error) {
	if !p.failed {
		p.log.Error("the position of standard output cannot be saved: printing goes on, and the next run may repeat lines", "err", err, "remedy", disk.Remedy(err))
	}
	p.failed = true
}

// sync makes the live position safe. Printing does not wait for it.
func (p *savedPosition) sync() {
	p.syncing.Lock()
	defer p.syncing.Unlock()
	p.mu.Lock()
	b := p.live
	if p.timer != nil {
		p.timer.Stop()
		p.timer = nil
	}
	p.mu.Unlock()
	if b.serial == p.synced || b.position == "" {
		return
	}
	err := p.syncSlot(b)
	p.mu.Lock()
	defer p.mu.Unlock()
	if err != nil {
		p.complain(err)
		return
	}
	p.failed = false
	p.synced = b.serial
	p.turn = 1 - p.turn
}

func (p *savedPosition) syncSlot(b bookmark) error {
	if err := p.output.sync(); err != nil {
		return err
	}
	p.mu.Lock()
	err := p.write(p.turn, b)
	file := p.file
	p.mu.Unlock()
	if err == nil {
		err = file.Sync()
	}
	if err == nil && !p.listed {
		err = disk.SyncFolder(filepath.Dir(p.path))
		p.listed = err == nil
	}
	return err
}

// close is for after the last print.
func (p *savedPosition) close() {
	p.sync()
	p.output.close()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.file != nil {
		_ = p.file.Close() // it is synced
	}
}
