package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/engine"
	"hearsay/lab/internal/fleet/docker"
	"hearsay/lab/internal/kit/wrap"
	"hearsay/lab/internal/scenario"
	"hearsay/lab/internal/view/report"
	peer "hearsay/peer/cli"
)

type runCmd struct {
	Files  []string       `arg:"" name:"file" help:"Scenarios: YAML files such as lab/scenarios/partition.yaml, or names of built-in scenarios, such as partition."`
	Engine string         `enum:"local,docker,sim" default:"local" help:"How the peers run, one of ${enum}: as processes on this machine, as containers, or in the simulator."`
	Seed   uint64         `default:"1" help:"Seed for random choices, such as which peers a step selects. With --engine sim, the seed determines the whole run."`
	Seeds  *quantity.Span `help:"With --engine sim: run once for each seed in this range, such as 1..100. Only the folders of failed runs are kept." placeholder:"A..B"`
	Out    string         `help:"The folder for the results. An earlier run in it is replaced. Default: a temporary folder." placeholder:"DIR"`
	repeatFlags
	nodeFlags
	openFlag
	dataFlag
	Image string `help:"With --engine docker: the containers' image. It may contain another system: see docs/other-systems.md. Default: ${default}." default:"${image}" placeholder:"IMAGE"`
	JSON  bool   `help:"Print each run's verdict as one JSON object on standard output."`
}

type job struct {
	scenario *scenario.Scenario
	seed     uint64
	out      string // its folder; empty if it is to be made when there is something to put into it
	quiet    bool   // only the outcome is told
}

// evidence is what a job leaves. The folder is nil if it was discarded.
type evidence struct {
	verdict *scenario.Verdict
	folder  *report.Folder
}

// Run reads all the files before anything starts.
func (c *runCmd) Run(ctx context.Context, s streams) error {
	if err := c.checkNode(c.Engine); err != nil {
		return misused(err)
	}
	if err := c.checkRepeat(); err != nil {
		return misused(err)
	}
	defer pace(growthOfScenario)()
	all, err := c.load(s)
	if err != nil {
		return err
	}
	if c.Seeds != nil && c.Engine != "sim" {
		return misused(errors.New("--seeds is for --engine sim: on others the same seed does not give the same run; use --seed"))
	}
	if c.Seeds != nil && c.Seeds.Last-c.Seeds.First >= maxSeeds {
		return misused(fmt.Errorf("--seeds %v: at most %d of them", c.Seeds, maxSeeds))
	}
	if c.Image != docker.DefaultImage && c.Engine != "docker" {
		return misused(errors.New("--image is for --engine docker: without it the peers are hearsay's own"))
	}
	if c.Repeat != nil {
		return c.repeat(ctx, s, all)
	}
	jobs := c.jobs(all)
	var bad []string
	ran := 0 // to their end, or until they had failed
	for _, j := range jobs {
		e, err := c.carryOut(ctx, s, j)
		if err != nil {
			return err
		}
		if err := c.tell(s, e, j); err != nil {
			return err
		}
		v := e.verdict
		if !v.Interrupted || v.Failed() {
			ran++
		}
		if v.Failed() {
			bad = append(bad, fmt.Sprintf("%s (seed %d)", j.scenario.Name, j.seed))
		}
		if ctx.Err() != nil {
			break
		}
	}
	if len(jobs) > 1 && !c.JSON {
		if ran < len(jobs) {
			fmt.Fprintf(s.out, "interrupted after %d of ", ran)
		}
		fmt.Fprintf(s.out, "%d runs, %d not as expected", len(jobs), len(bad))
		if len(bad) > 0 {
			fmt.Fprintf(s.out, ": %s", strings.Join(bad[:min(10, len(bad))], "; "))
		}
		if len(bad) > 10 {
			fmt.Fprintf(s.out, "; and %d more", len(bad)-10)
		}
		fmt.Fprintln(s.out)
	}
	if len(bad) > 0 || ctx.Err() != nil {
		return errTold
	}
	return nil
}

// load reads the files. What is wrong with them is told in lines that begin with the file's name, as compilers do.
func (c *runCmd) load(s streams) (all []*scenario.Scenario, err error) {
	for _, file := range c.Files {
		sc, err := loadScenario(file, c.Node != nil)
		if err != nil {
			fmt.Fprintln(s.err, err)
			continue
		}
		sc.Data = sc.Data || c.Data
		all = append(all, sc)
	}
	if len(all) < len(c.Files) {
		return nil, misused(errTold)
	}
	files := map[string]string{}
	for _, sc := range all {
		if other, there := files[folderName(sc)]; there && c.Out != "" {
			return nil, misused(fmt.Errorf("--out: %s and %s would use the same folder: run them one by one", other, sc.File))
		}
		files[folderName(sc)] = sc.File
	}
	return all, nil
}

// folderName is the folder of a scenario's evidence, where there are several.
func folderName(sc *scenario.Scenario) string {
	return strings.TrimSuffix(filepath.Base(sc.File), filepath.Ext(sc.File))
}

func (c *runCmd) jobs(all []*scenario.Scenario) (jobs []job) {
	seeds := quantity.Span{First: c.Seed, Last: c.Seed}
	if c.Seeds != nil {
		seeds = *c.Seeds
	}
	several := len(all) > 1 || seeds.First != seeds.Last
	for _, sc := range all {
		for seed := seeds.First; ; seed++ {
			jobs = append(jobs, c.jobOf(sc, seed, several, seeds.First != seeds.Last))
			if seed == seeds.Last {
				break
			}
		}
	}
	return jobs
}

// jobOf returns one run. If it is one of several, it gets a folder of its own under --out, whose name may need the seed.
func (c *runCmd) jobOf(sc *scenario.Scenario, seed uint64, several, severalSeeds bool) job {
	j := job{scenario: sc, seed: seed, out: c.Out, quiet: several || c.JSON}
	if several && c.Out != "" {
		name := folderName(sc)
		if severalSeeds {
			name += fmt.Sprintf("-%d", seed)
		}
		j.out = filepath.Join(c.Out, name)
	}
	return j
}

func (c *runCmd) carryOut(ctx context.Context, s streams, j job) (evidence, error) {
	started := time.Now()
	cfg := j.scenario.Engine(c.Engine, j.seed)
	cfg.Image, cfg.Open = c.Image, c.Open
	e, err := engine.New(ctx, c.withNode(cfg))
	if err != nil {
		return evidence{}, misused(err)
	}
	defer e.Close()
	f := e.Fleet
	if err := j.scenario.Can(f); err != nil {
		return evidence{}, misused(err)
	}
	folder, err := j.folder()
	if err != nil {
		return evidence{}, misused(fmt.Errorf("--out: %w", err))
	}
	how := scenario.Config{Seed: j.seed, Version: peer.Version(), Began: f.Now()}
	if c.Engine == "docker" {
		how.Image = c.Image
	}
	folder.Begin(f.Engine(), how.Began)
	defer f.Watch(folder.Event)()
	if !j.quiet {
		out := wrap.ToTerminal(s.out)
		fmt.Fprintf(out, "%s: engine %s, seed %d\n", j.scenario.Name, f.Engine(), j.seed)
		how.Progress = func(at time.Duration, text string) { fmt.Fprintf(out, "%7.2f s  %s\n", at.Seconds(), text) }
	}
	messages := record(f, folder.Dir)
	how.EncodedSpans = true
	res, err := scenario.Run(ctx, j.scenario, e, how)
	unkept := messages.end(res)
	if err != nil {
		folder.Discard()
		return evidence{}, misused(err)
	}
	if c.Seeds != nil && res.Verdict.OK || c.Repeat != nil && !res.Verdict.Failed() {
		folder.Discard()
		return evidence{verdict: &res.Verdict}, nil
	}
	if err := errors.Join(unkept, folder.Save(res, c.command(j), started)); err != nil {
		return evidence{}, fmt.Errorf("the evidence: %w", err)
	}
	return evidence{&res.Verdict, folder}, nil
}

func (j *job) folder() (*report.Folder, error) {
	dir := j.out
	if dir == "" {
		var err error
		if dir, err = os.MkdirTemp("", "hearsay-run-"); err != nil {
			return nil, err
		}
	}
	return report.Create(dir, j.scenario)
}

func (c *runCmd) command(j job) []string {
	command := []string{programName, "run", j.scenario.File, "--engine", c.Engine, "--seed", strconv.FormatUint(j.seed, 10)}
	if c.Image != docker.DefaultImage {
		command = append(command, "--image", c.Image)
	}
	if c.Data {
		command = append(command, "--data")
	}
	return append(command, c.nodeArgs()...)
}

func (c *runCmd) tell(s streams, e evidence, j job) error {
	v, dir := e.verdict, ""
	if e.folder != nil {
		dir = e.folder.Dir
	}
	switch {
	case c.JSON:
		return json.NewEncoder(s.out).Encode(v)
	case j.quiet && v.OK:
		doubt := ""
		if inconclusive(v) {
			doubt = ", but INCONCLUSIVE"
		}
		fmt.Fprintf(s.out, "ok    %s, seed %d%s\n", v.Scenario, v.Seed, doubt)
		if undelivered := v.Undelivered(); undelivered != "" {
			fmt.Fprintf(s.out, "      only %s\n", undelivered)
		}
		if died := v.Died(); died != "" {
			_, _ = fmt.Fprintf(s.out, "      %s\n", died)
		}
		if missed := missedAim(v); missed != "" {
			_, _ = fmt.Fprintf(s.out, "      %s\n", missed)
		}
	case j.quiet && v.Failed():
		fmt.Fprintf(s.out, "FAIL  %s, seed %d: %s\n", v.Scenario, v.Seed, strings.Join(c.command(j), " "))
	}
	if !j.quiet || !v.OK {
		report.Summarize(wrap.ToTerminal(s.out), v)
	}
	if v.Nodes != nil && v.Failed() {
		fmt.Fprintf(s.out, "Step through it: %s\n", replayCommand(dir))
	}
	if dir != "" {
		fmt.Fprintf(s.out, "Evidence: %s\n", filepath.Join(dir, "report.html"))
	}
	return nil
}

// maxSeeds bounds how many are run by one command.
const maxSeeds = 1_000_000
