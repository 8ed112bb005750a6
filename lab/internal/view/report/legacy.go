package report

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/scenario"
	"hearsay/lab/internal/watch"
)

// legacyRun holds the fields in which the run.json of release 5c728ae differs from today's. Its times count from the
// beginning of the run. Its messages, samples and healing times are in other files.
type legacyRun struct {
	*Data // the fields that did not change

	WallMS   float64      `json:"wall_ms"`
	LastedMS float64      `json:"lasted_ms"`
	Blind    uint64       `json:"blind"`
	Lives    []legacyLife `json:"peers"`
}

type legacyLife struct {
	Peer, Run int
	ID        string
	Started   time.Duration
	Ended     time.Duration // negative if it lived to the end
	Clean     bool
	Siphoner  bool
}

// decodeRun fills d from the run.json of the folder dir, whichever release wrote it.
func (d *Data) decodeRun(dir string, runJSON []byte) error {
	var form struct {
		LastedMS *float64 `json:"lasted_ms"`
	}
	if err := json.Unmarshal(runJSON, &form); err != nil {
		return err
	}
	if form.LastedMS == nil {
		return json.Unmarshal(runJSON, d)
	}
	old := legacyRun{Data: d}
	if err := json.Unmarshal(runJSON, &old); err != nil {
		return err
	}
	d.Began = d.Started
	d.Wall = fromMS(old.WallMS)
	d.Lasted = fromMS(old.LastedMS)
	d.Untold = old.Blind
	for _, l := range old.Lives {
		d.Peers = append(d.Peers, l.current(d.Began))
	}
	return errors.Join(
		readLegacyFile(dir, "messages.csv", d.readLegacyMessages),
		readLegacyFile(dir, "samples.csv", d.readLegacySamples),
		readLegacyFile(dir, fileEvents, d.readLegacyHeals),
	)
}

func (l legacyLife) current(began time.Time) watch.Life {
	life := watch.Life{Peer: l.Peer, Run: l.Run, ID: l.ID, Started: began.Add(l.Started), Unreachable: l.Siphoner}
	if l.Ended < 0 {
		return life
	}
	life.Ended = began.Add(l.Ended)
	life.How = string(fleet.Kill)
	if l.Clean {
		life.How = string(fleet.Stop)
	}
	return life
}

// readLegacyFile opens a file and passes it to read. A missing file is not an error: the page omits its data, as it does for
// current run folders.
func readLegacyFile(dir, name string, read func(io.Reader) error) error {
	f, err := os.Open(filepath.Join(dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := errors.Join(read(io.LimitReader(f, maxRead)), f.Close()); err != nil {
		return fmt.Errorf("%s beside it: %w", name, err)
	}
	return nil
}

func (d *Data) readLegacyMessages(from io.Reader) error {
	return readRows(from, func(r *row) {
		if r.text("accepted") != "true" {
			return
		}
		d.Messages = append(d.Messages, Message{
			Number:  r.count("number"),
			Peer:    r.peer("peer"),
			Trace:   r.text("trace_id"),
			Said:    r.duration("said_ms"),
			Steady:  r.text("steady") == "true",
			Owed:    r.count("owed"),
			Made:    r.count("delivered"),
			Soon:    r.count("within_1s"),
			Last:    r.duration("last_ms"),
			Hops:    r.count("hops"),
			Lacking: r.text("lacking"),
		})
	})
}

func (d *Data) readLegacySamples(from io.Reader) error {
	return readRows(from, func(r *row) {
		d.Samples = append(d.Samples, scenario.Sample{
			At:     r.duration("ms"),
			Living: r.count("living"),
			Parts:  r.count("parts"),
			Links:  r.count("links"),
			Meshed: r.text("meshed") == "true",
			Said:   r.count("published"),
			Heard:  r.count("heard"),
			Counters: watch.Counters{
				Delivered:  uint64(r.number("delivered")),
				Duplicates: uint64(r.number("duplicates")),
				Announced:  uint64(r.number("announcements")),
			},
		})
	})
}

// maxEventLine limits the length of a line in an old run's events.jsonl. The release that wrote such files used the
// same limit.
const maxEventLine = 1 << 20

func (d *Data) readLegacyHeals(from io.Reader) error {
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, maxEventLine)
	for lines.Scan() {
		if !bytes.Contains(lines.Bytes(), []byte(`"kind":"healed"`)) {
			continue
		}
		var healed struct {
			Took time.Duration `json:"took_ns"`
		}
		if err := json.Unmarshal(lines.Bytes(), &healed); err != nil {
			return err
		}
		if healed.Took > 0 {
			d.Heals = append(d.Heals, healed.Took)
		}
	}
	return lines.Err()
}
