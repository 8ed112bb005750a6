package replay

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/internal/framelog"
	"hearsay/lab/internal/lesson"
	"hearsay/lab/internal/nodefleet"
	"hearsay/lab/scenario"
)

// maxRead bounds what is read of one file, in bytes. The lab writes less.
const maxRead = 512 << 20

// Recording is a failed run, as the page gets it. Times are Unix milliseconds.
type Recording struct {
	lesson.Lesson
	Failure Failure `json:"failure"`
	// Examples are the verdict's. That of the first failure comes first.
	Examples []Example `json:"examples"`
	// Omitted counts the messages that were not kept. They were sent before KeptFrom, or after KeptUntil.
	Omitted   int     `json:"omitted"`
	KeptFrom  float64 `json:"kept_from"`
	KeptUntil float64 `json:"kept_until"`
}

// Failure is the first of a run.
type Failure struct {
	At   float64 `json:"at"`
	Node int     `json:"node"` // 0 if it is no single one's
	Text string  `json:"text"`
}

// FirstFailure is when a run of nodes has first failed, and how. One that has failed as a whole, as by too many messages, did so at its end.
func FirstFailure(res *scenario.Result) (at time.Time, text string) {
	if first := res.Verdict.Nodes.FirstFailure; first != nil {
		return first.At, first.Text
	}
	for _, o := range res.Verdict.Expectations {
		if !o.OK {
			text = fmt.Sprintf("%s: wanted %s, got %s", o.Name, o.Want, o.Got)
			break
		}
	}
	return res.Began.Add(res.Lasted), text
}

// Open reads the rest of a run's folder, of which the caller has loaded the result. Close what it returns.
func Open(ctx context.Context, dir string, res *scenario.Result) (*Run, error) {
	if res.Verdict.Nodes == nil {
		return nil, fmt.Errorf("%s holds a run of peers, and only one with --node keeps its messages: read %s", dir, filepath.Join(dir, "report.html"))
	}
	if !res.Verdict.Failed() {
		return nil, fmt.Errorf("the run in %s has not failed, so it has kept no messages: watch the node with lab --node", dir)
	}
	r := &Run{dir: dir, began: res.Began, report: *res.Verdict.Nodes}
	err := r.readFrames()
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s has no %s, which releases up to 0.5.0 did not write: run the scenario again", dir, fileFrames)
	}
	if err != nil {
		return nil, damaged(dir, fileFrames, err)
	}
	failedAt, text := FirstFailure(res)
	if err := r.play(ctx, failedAt, res.Began.Add(res.Lasted)); err != nil {
		return nil, err
	}
	rec := &r.Recording
	rec.Failure = Failure{At: framelog.Millis(failedAt), Text: text}
	if first := r.report.FirstFailure; first != nil {
		rec.Failure.Node = first.Node
	}
	rec.Examples = examplesOf(r.report.Examples, text)
	rec.Title = res.Verdict.Scenario
	rec.Seed = res.Verdict.Seed
	rec.Began = framelog.Millis(res.Began)
	rec.Ended = framelog.Millis(r.Now())
	caption := fmt.Sprintf("First failure, at %.3f s: %s", failedAt.Sub(res.Began).Seconds(), text)
	rec.Steps = []lesson.Step{{At: rec.Began, Text: caption}}
	rec.State = rec.Watch.State()
	return r, nil
}

func damaged(dir, name string, err error) error {
	return fmt.Errorf("%s cannot be read (%w): run the scenario again", filepath.Join(dir, name), err)
}

// read has a function read a file of the folder.
func (r *Run) read(name string, from func(io.Reader) error) error {
	file, err := os.Open(filepath.Join(r.dir, name))
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // it was only read
	return from(io.LimitReader(file, maxRead))
}

func decodeAll[T line | fleet.Event](d *json.Decoder) (all []T, err error) {
	for d.More() {
		var next T
		if err := d.Decode(&next); err != nil {
			return nil, err
		}
		all = append(all, next)
	}
	return all, nil
}

func (r *Run) readFrames() error {
	var h header
	var lines []line
	err := r.read(fileFrames, func(from io.Reader) (err error) {
		d := json.NewDecoder(from)
		if err := d.Decode(&h); err != nil {
			return err
		}
		lines, err = decodeAll[line](d)
		return err
	})
	if err != nil {
		return err
	}
	if len(lines) != h.Kept {
		return fmt.Errorf("it has %d of its %d messages", len(lines), h.Kept)
	}
	rec := &r.Recording
	packets := make([]framelog.Packet, len(lines))
	for i, l := range lines {
		if len(l.Frames) != 1 {
			return fmt.Errorf("line %d is no message", i+2)
		}
		packets[i] = l.Packet
		rec.KeptFrom = packets[0].Sent
		rec.KeptUntil = l.Sent
	}
	rec.Frames = framelog.Of(packets)
	rec.Omitted = h.Omitted
	return nil
}

// StderrAt is the end of a node's standard error as it was at a moment, in Unix milliseconds.
func (r *Run) StderrAt(number int, at float64) (nodefleet.Stderr, error) {
	var pane nodefleet.Pane
	until := (at - framelog.Millis(r.began) + logLag) / 1000
	err := r.read(filepath.Join("peers", fmt.Sprintf("peer-%d.log", number)), func(from io.Reader) error {
		lines := bufio.NewScanner(from)
		for lines.Scan() {
			// As in "     1.250  run 1  text".
			stamp, rest, _ := strings.Cut(strings.TrimSpace(lines.Text()), "  ")
			_, text, _ := strings.Cut(rest, "  ")
			if seconds, _ := strconv.ParseFloat(stamp, 64); seconds > until {
				break
			}
			pane.Add(text)
		}
		return lines.Err()
	})
	return pane.Stderr(), err
}

// logLag is by how many milliseconds a line of a log may be later than the moment that shows it: its time is rounded.
const logLag = 1
