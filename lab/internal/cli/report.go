package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"hearsay/lab/internal/kit/wrap"
	"hearsay/lab/internal/view/report"
)

type reportCmd struct {
	Folder string `arg:"" help:"A folder that lab run made."`
	JSON   bool   `help:"Print the verdict as one JSON object on standard output."`
}

// Run makes the page, and tells how the run came out. That it did not come out as expected is no failure of this.
func (c *reportCmd) Run(s streams) error {
	d, err := report.Build(c.Folder)
	if err != nil {
		return misused(err)
	}
	if c.JSON {
		return json.NewEncoder(s.out).Encode(&d.Verdict)
	}
	fmt.Fprint(wrap.ToTerminal(s.out), d.Summary())
	fmt.Fprintf(s.out, "Page: %s\n", filepath.Join(c.Folder, "report.html"))
	return nil
}

type compareCmd struct {
	A    string `arg:"" help:"A folder that lab run made."`
	B    string `arg:"" help:"The folder of the second run."`
	JSON bool   `help:"Print one JSON object on standard output."`
	Out  string `help:"Also write a page with the plots of both runs." placeholder:"FILE.html"`
}

// Run tells what differs. It fails if something came true in A and does not in B.
func (c *compareCmd) Run(s streams) error {
	a, errA := report.Load(c.A)
	b, errB := report.Load(c.B)
	if err := errors.Join(errA, errB); err != nil {
		return misused(err)
	}
	both := report.Comparison{A: a, B: b}
	tell := both.Text
	if c.JSON {
		tell = func(w io.Writer) error { return json.NewEncoder(w).Encode(both.Object()) }
	}
	if err := tell(s.out); err != nil {
		return err
	}
	if c.Out != "" {
		if err := report.WriteFile(c.Out, both.Page); err != nil {
			return misused(fmt.Errorf("--out: %w", err))
		}
		if !c.JSON {
			fmt.Fprintf(s.out, "Page: %s\n", c.Out)
		}
	}
	if both.Worse() {
		return errors.New("B is worse than A")
	}
	return nil
}
