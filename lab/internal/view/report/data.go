package report

import (
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"text/template"
	"time"

	_ "embed"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/kit/otlp"
	"hearsay/lab/internal/scenario"
	"hearsay/lab/internal/view/graph"
	"hearsay/lab/internal/watch"
)

// Data is a run: what run.json holds, and what its page shows beside that.
type Data struct {
	Command []string  `json:"command"` // that made the folder
	File    string    `json:"file"`
	Started time.Time `json:"started"` // by a clock on the wall
	System  string    `json:"system"`
	CPUs    int       `json:"cpus"`
	Go      string    `json:"go"`
	scenario.Result
	Unwritten int             `json:"unwritten,omitempty"` // events that are not in events.jsonl
	Messages  []Message       `json:"messages"`
	Heals     []time.Duration `json:"heals_ns"` // how long peers took to have their links again

	Dir      string            `json:"-"`
	Source   string            `json:"-"` // the scenario's file
	Topology map[string]string `json:"-"` // SVG, by before, during and after

	peersLost int  // by the peers' own counters; only read where the verdict does not count what expired
	foreign   bool // the peers are of another system
}

type Message struct {
	Number  int           `json:"n"`
	Peer    int           `json:"peer"`
	Trace   string        `json:"trace"`
	Said    time.Duration `json:"said_ns"` // since the run began
	Steady  bool          `json:"steady"`  // while nothing was broken
	Owed    int           `json:"owed"`    // deliveries
	Made    int           `json:"made"`
	Soon    int           `json:"soon"`    // within a second
	Last    time.Duration `json:"last_ns"` // after it was said; negative: no peer had it
	Hops    int           `json:"hops"`
	Lacking string        `json:"lacking,omitempty"` // the first of the peers that lack it

	// Living peers that Owed leaves out.
	Expired   int `json:"expired,omitempty"`    // they lack it, and it is no longer kept
	Pending   int `json:"pending,omitempty"`    // they lack it, and it is still kept
	Unserved  int `json:"unserved,omitempty"`   // those of Expired and Pending that cannot be dialled
	Extra     int `json:"extra,omitempty"`      // they have it, though it was not owed to them
	ExtraSoon int `json:"extra_soon,omitempty"` // those of Extra that had it within a second
}

// Peers is how many peers could have had the message: those that have it, and the living ones that lack it.
func (m Message) Peers() int { return m.Owed + m.Expired + m.Pending + m.Extra }

// Reached is how many of Peers had it in the end, and ReachedSoon how many within a second.
func (m Message) Reached() int     { return m.Made + m.Extra }
func (m Message) ReachedSoon() int { return m.Soon + m.ExtraSoon }

// Everywhere reports whether the message reached all living peers that can be dialled.
func (m Message) Everywhere() bool {
	return m.Owed > 0 && m.Made == m.Owed && m.Expired+m.Pending == m.Unserved
}

// Since is a time of the run, from its beginning.
func (d *Data) Since(t time.Time) time.Duration { return t.Sub(d.Began) }

func (d *Data) Failed() (n int) {
	for _, e := range d.Verdict.Expectations {
		if !e.OK {
			n++
		}
	}
	return n
}

// Save writes everything of a finished run, and its page. An error says what could not be written.
func (f *Folder) Save(res *scenario.Result, command []string, started time.Time) error {
	err := f.close()
	write := func(e error) { err = errors.Join(err, e) }
	d := &Data{
		Command: command, File: res.Scenario.File, Started: started.UTC().Truncate(time.Millisecond), System: runtime.GOOS + "/" + runtime.GOARCH,
		CPUs: runtime.NumCPU(), Go: runtime.Version(), Result: *res, Unwritten: f.dropped, Heals: f.heals, Dir: f.Dir,
	}
	for i := range res.Messages {
		m := &res.Messages[i]
		to := Message{
			Number: m.Number, Peer: m.Peer, Trace: m.Trace, Said: d.Since(m.Said), Steady: m.Steady, Owed: m.Owed, Made: m.Owed - m.Missing,
			Last: -1, Hops: m.Hops, Lacking: strings.Join(m.Lacking, " "), Expired: m.Expired, Pending: m.Pending, Unserved: m.Unserved,
		}
		for _, h := range m.Heard {
			soon := h.At.Sub(m.Said) <= time.Second
			switch {
			case h.Extra && soon:
				to.Extra++
				to.ExtraSoon++
			case h.Extra:
				to.Extra++
			case soon:
				to.Soon++
			}
		}
		if !m.Last.IsZero() {
			to.Last = max(0, m.Last.Sub(m.Said))
		}
		d.Messages = append(d.Messages, to)
	}
	write(writeJSON(f.Dir, fileVerdict, &d.Verdict))
	write(writeJSON(f.Dir, fileRun, d))
	write(writeJSON(f.Dir, fileStatuses, res.Statuses))
	write(WriteFile(filepath.Join(f.Dir, "junit.xml"), func(w io.Writer) error { return junit.Execute(w, d) }))
	write(writeTables(d, res))
	write(f.links.write(d))
	if len(res.Spans) > 0 {
		write(WriteFile(filepath.Join(f.Dir, "spans.json"), func(w io.Writer) error { return otlp.WriteJSON(w, res.Spans) }))
	} else if !res.EncodedSpans.Empty() {
		write(WriteFile(filepath.Join(f.Dir, "spans.json"), res.EncodedSpans.WriteJSON))
	}
	for i, t := range []*watch.State{res.Before, res.During, res.After} {
		if t != nil && !d.Verdict.Foreign {
			write(d.writeTopology(topologies[i], t))
		}
	}
	_, e := Build(f.Dir)
	write(e)
	return err
}

//go:embed junit.xml
var junitXML string

// junit has each expectation as a test: what Jenkins, GitLab and GitHub's actions read.
var junit = template.Must(template.New("junit").Funcs(template.FuncMap{"x": func(s string) (string, error) {
	var b strings.Builder
	err := xml.EscapeText(&b, []byte(s))
	return b.String(), err
}}).Parse(junitXML))

func (d *Data) writeTopology(when string, t *watch.State) error {
	at := quantity.Time(d.Since(time.UnixMicro(int64(t.At * 1000))))
	g := graph.Graph{Title: at + ": " + t.Figures.Shape(), Peers: t.Peers, Links: t.Links, Cut: t.Cut}
	svg, err := g.SVG()
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(d.Dir, topologyFile(when)), svg, 0o644)
}

func WriteFile(name string, write func(io.Writer) error) error {
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	return errors.Join(write(f), f.Close())
}

func writeJSON(dir, name string, v any) error {
	return WriteFile(filepath.Join(dir, name), func(w io.Writer) error {
		e := json.NewEncoder(w)
		e.SetIndent("", " ")
		return e.Encode(v)
	})
}

// maxRead bounds what is read of one file: a run of as many messages as there can be has less.
const maxRead = 256 << 20

// Load reads a folder. Only the verdict must be there: what is missing beside it is missing from the page.
func Load(dir string) (*Data, error) {
	d := &Data{Topology: map[string]string{}}
	// Earlier versions did not measure these, which is not the same as zero.
	d.Verdict.Figures.Expired = -1
	d.Verdict.Figures.Pending = -1
	read := func(name string) []byte {
		f, err := os.Open(filepath.Join(dir, name))
		if err != nil {
			return nil
		}
		defer f.Close()
		b, _ := io.ReadAll(io.LimitReader(f, maxRead))
		return b
	}
	verdict := read(fileVerdict)
	if verdict == nil {
		return nil, fmt.Errorf("%s holds no run: there is no %s in it (a folder that lab run made has one)", dir, fileVerdict)
	}
	if err := json.Unmarshal(verdict, &d.Verdict); err != nil {
		return nil, fmt.Errorf("%s: %w", fileVerdict, err)
	}
	if run := read(fileRun); run != nil {
		if err := d.decodeRun(dir, run); err != nil {
			return nil, fmt.Errorf("%s: %w", fileRun, err)
		}
	}
	d.Dir, d.Source = dir, string(read(fileScenario))
	if d.Verdict.Figures.Expired < 0 {
		d.peersLost = lostByPeers(read(fileStatuses))
	}
	d.markForeign()
	for _, t := range topologies {
		if b := read(topologyFile(t)); b != nil && !d.foreign {
			d.Topology[t] = string(b)
		}
	}
	return d, nil
}

// files are the folder's other files, as links.
func (d *Data) files() (names []string) {
	fs.WalkDir(os.DirFS(d.Dir), ".", func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() && path != fileReport {
			names = append(names, path)
		}
		return nil
	})
	return names
}

func (d *Data) Summary() string {
	var b strings.Builder
	Summarize(&b, &d.Verdict)
	if note := d.uncounted(); note != "" {
		fmt.Fprintf(&b, "  ! %s\n", note)
	}
	for _, w := range d.Wrong[:min(5, len(d.Wrong))] {
		fmt.Fprintf(&b, "  ! %s\n", w)
	}
	if len(d.Wrong) > 5 {
		b.WriteString("  ! and more: see " + fileReport + "\n")
	}
	return b.String()
}

func Summarize(w io.Writer, v *scenario.Verdict) {
	if v.Nodes != nil {
		fmt.Fprint(w, nodeOutcomes(v))
	} else {
		for _, e := range v.Expectations {
			fmt.Fprintf(w, "%-4s  %-12s %-28s %s\n", word(e.OK), e.Name, e.Want, e.Got)
		}
	}
	for _, e := range examples(v) {
		fmt.Fprintln(w, strings.Join(e.lines(), "\n"))
	}
	for _, line := range tracebacks(v) {
		fmt.Fprintln(w, line)
	}
	if undelivered := v.Undelivered(); undelivered != "" {
		fmt.Fprintf(w, "Only %s.\n", undelivered)
	}
	if died := v.Died(); died != "" {
		fmt.Fprintln(w, died)
	}
	for _, sentence := range append(v.Kinds(), nodeSummary(v)...) {
		fmt.Fprintln(w, sentence)
	}
	if len(v.Unjudged) > 0 {
		fmt.Fprintf(w, "Not judged: %s.\n", strings.Join(v.Unjudged, ", "))
	}
	came := "came out as expected"
	switch {
	case v.Failed():
		came = "did NOT come out as expected"
	case v.Interrupted:
		came = "was interrupted"
	}
	engine := v.Engine
	if v.Nodes != nil {
		engine += " (" + quantity.Plain(v.Nodes.Command) + ")"
	} else if v.Foreign {
		engine += ", image " + quantity.Plain(v.Image)
	}
	fmt.Fprintf(w, "%q %s: engine %s, seed %d, %s\n", v.Scenario, came, engine, v.Seed, v.Version)
	if why := whyInconclusive(v); why != "" {
		fmt.Fprintf(w, "WARNING: this pass is INCONCLUSIVE. %s See the note above.\n", why)
	}
}

func word(ok bool) string {
	if ok {
		return "ok"
	}
	return "FAIL"
}
