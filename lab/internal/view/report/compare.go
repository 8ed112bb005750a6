package report

import (
	"cmp"
	"fmt"
	"html/template"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/scenario"
)

type Comparison struct {
	A, B *Data
}

type group struct {
	Title string
	Lines []line
}

// line is one figure or expectation of both.
type line struct {
	Name, A, B string
	Says       string // what a figure measures
	Change     string // from A to B; empty if there is nothing to say
	Bad        bool   // it came true in A and not in B
	Good       bool   // and the other way round
}

// remark is the last column of a line of text.
func (l line) remark() string {
	if l.Says == "" {
		return l.Change
	}
	return l.Change + "\t" + l.Says
}

func (c Comparison) groups() []group {
	a, b := &c.A.Verdict, &c.B.Verdict
	runs := []line{
		{Name: "folder", A: c.A.Dir, B: c.B.Dir},
		{Name: "scenario", A: a.Scenario, B: b.Scenario},
		{Name: "engine", A: a.Engine, B: b.Engine},
	}
	if a.Image != "" || b.Image != "" {
		runs = append(runs, line{Name: "image", A: cmp.Or(quantity.Plain(a.Image), "–"), B: cmp.Or(quantity.Plain(b.Image), "–")})
	}
	runs = append(runs, nodeLines(a.Nodes, b.Nodes)...)
	runs = append(runs,
		line{Name: "seed", A: fmt.Sprint(a.Seed), B: fmt.Sprint(b.Seed)},
		line{Name: "version", A: a.Version, B: b.Version},
		judged("verdict", word(a.OK), word(b.OK), a.OK, b.OK),
	)
	return []group{
		{"The runs", runs},
		{"Expectations", c.expectations()},
		{"Figures", c.figures()},
	}
}

// absent stands in for an expectation that a run's verdict lacks.
func (d *Data) absent(name string) string {
	if slices.Contains(d.Verdict.Unjudged, name) {
		return "not judged"
	}
	return "–"
}

func judged(name, a, b string, inA, inB bool) line {
	l := line{Name: name, A: a, B: b, Bad: inA && !inB, Good: !inA && inB}
	switch {
	case l.Bad:
		l.Change = "WORSE"
	case l.Good:
		l.Change = "better"
	}
	return l
}

// figures are those of both runs: a simulated one has some more.
func (c Comparison) figures() (list []line) {
	a, b := c.A.figures(), c.B.figures()
	value := func(of []quantity.Figure, name string) string {
		if i := slices.IndexFunc(of, func(f quantity.Figure) bool { return f.Name == name }); i >= 0 {
			return of[i].Value
		}
		return quantity.Unmeasured
	}
	all := a
	if len(b) > len(a) {
		all = b
	}
	for _, f := range all {
		x, y := value(a, f.Name), value(b, f.Name)
		l := line{Name: f.Name, A: x, B: y, Says: f.Says, Change: change(x, y)}
		if fewer := c.fewer(); fewer != "" && timesDeliveries(f.Name) {
			l.Change = "not comparable: " + fewer
		}
		if strings.Contains(x+y, ".") { // 4.114 beside 4,119 would look alike
			l.A = strings.ReplaceAll(x, ",", "")
			l.B = strings.ReplaceAll(y, ",", "")
		}
		list = append(list, l)
	}
	if c.ofNodes() {
		return c.nodeFigures(list)
	}
	return list
}

// timesDeliveries reports whether a figure is a time or a distance that only the deliveries which were made go into.
func timesDeliveries(figure string) bool {
	return strings.HasPrefix(figure, "latency_") || strings.HasPrefix(figure, "ldh_") || strings.HasPrefix(figure, "hops_") || figure == "flowed_ms"
}

// fewer says which run left more deliveries undone, or nothing if neither did. The slowest deliveries are the ones that
// are not made, so that run looks faster than it is.
func (c Comparison) fewer() string {
	a, b := c.A.deliveries(), c.B.deliveries()
	switch {
	case c.A.endedEarly():
		return "A ended early"
	case c.B.endedEarly():
		return "B ended early"
	case a.Undelivered() > b.Undelivered():
		return "A left more undelivered"
	case a.Undelivered() < b.Undelivered():
		return "B left more undelivered"
	case a.Lost != b.Lost, a.Expired != b.Expired, a.Undelivered() > 0 && a.Made != b.Made:
		return "they left different deliveries undone"
	}
	return ""
}

// warnings are those of both runs, each with its run's letter.
func (c Comparison) warnings() (list []string) {
	if c.ofNodes() {
		list = c.nodeWarnings()
	}
	for _, w := range c.A.Warnings() {
		list = append(list, "A: "+w)
	}
	for _, w := range c.B.Warnings() {
		list = append(list, "B: "+w)
	}
	return list
}

var plainNumber = strings.NewReplacer(",", "", " %", "")

// change is by how much b is more or less than a.
func change(a, b string) string {
	x, errA := strconv.ParseFloat(plainNumber.Replace(a), 64)
	y, errB := strconv.ParseFloat(plainNumber.Replace(b), 64)
	switch {
	case errA != nil || errB != nil || x == y:
		return ""
	case (x == 0 || math.Abs(y/x) >= 10) && math.Abs(y-x) >= 1000:
		return fmt.Sprintf("%+.0f", y-x)
	case x == 0 || math.Abs(y/x) >= 10:
		return fmt.Sprintf("%+.4g", y-x)
	}
	return fmt.Sprintf("%+.1f %%", 100*(y-x)/math.Abs(x))
}

// expectations are those of both runs: of one name and wish side by side.
func (c Comparison) expectations() (list []line) {
	left := c.B.outcomesBeside(c.A)
	got := func(e scenario.Outcome) string { return strings.TrimSuffix(word(e.OK)+", "+e.Got, ", ") }
	for _, e := range c.A.outcomesBeside(c.B) {
		l := line{Name: e.Name + ": " + e.Want, A: got(e), B: c.B.absent(e.Name)}
		if i := slices.IndexFunc(left, func(f scenario.Outcome) bool { return f.Name == e.Name && f.Want == e.Want }); i >= 0 {
			l = judged(l.Name, l.A, got(left[i]), e.OK, left[i].OK)
			left = slices.Delete(left, i, i+1)
		}
		list = append(list, l)
	}
	for _, f := range left {
		list = append(list, line{Name: f.Name + ": " + f.Want, A: c.A.absent(f.Name), B: got(f)})
	}
	return list
}

// Worse reports whether something that came true in A did not in B.
func (c Comparison) Worse() bool { return !c.Object().OK }

func (c Comparison) Text(w io.Writer) error {
	if c.ofNodes() {
		return c.nodeText(w)
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, g := range c.groups() {
		fmt.Fprintf(t, "%s\tA\tB\t\n", g.Title)
		for _, l := range g.Lines {
			fmt.Fprintf(t, "  %s\t%s\t%s\t%s\n", l.Name, l.A, l.B, l.remark())
		}
		if err := t.Flush(); err != nil { // long names of folders must not push the figures' words off the screen
			return err
		}
	}
	for _, warning := range c.warnings() {
		fmt.Fprintln(t, warning)
	}
	if summary := c.summary(); summary != "" {
		fmt.Fprintln(t, summary)
	}
	return t.Flush()
}

type Compared struct {
	A      Side     `json:"a"`
	B      Side     `json:"b"`
	Worse  []string `json:"worse"`  // expectations that came true in A and not in B
	Better []string `json:"better"` // and the other way round
	OK     bool     `json:"ok"`     // B is not worse than A

	// Warnings say what each run left undelivered. Incomparable says why their latencies cannot be compared.
	Warnings     []string `json:"warnings,omitempty"`
	Incomparable string   `json:"incomparable,omitempty"`
}

type Side struct {
	Folder  string           `json:"folder"`
	Verdict scenario.Verdict `json:"verdict"`
	Cost    Cost             `json:"cost"`
}

func (c Comparison) Object() Compared {
	o := Compared{A: Side{c.A.Dir, c.A.Verdict, c.A.cost()}, B: Side{c.B.Dir, c.B.Verdict, c.B.cost()}, Worse: []string{}, Better: []string{}}
	for _, l := range c.expectations() {
		switch {
		case l.Bad:
			o.Worse = append(o.Worse, l.Name)
		case l.Good:
			o.Better = append(o.Better, l.Name)
		}
	}
	o.Warnings = c.warnings()
	o.Incomparable = c.fewer()
	o.OK = len(o.Worse) == 0 && (c.B.Verdict.OK || !c.A.Verdict.OK)
	return o
}

// Page writes the comparison as one file that opens from a disk.
func (c Comparison) Page(w io.Writer) error {
	v := struct {
		Comparison
		Summary  string
		OfA, OfB []headline
		Groups   []group
		Warnings []string
		Pictures []template.HTML
		Views    []pair
	}{Comparison: c, Summary: c.summary(), OfA: c.A.headlines(), OfB: c.B.headlines(), Groups: c.groups(), Warnings: c.warnings()}
	for _, t := range topologies {
		if a, b := inline(c.A.Topology[t]), inline(c.B.Topology[t]); a != "" && b != "" {
			v.Views = append(v.Views, pair{t, a, b})
		}
	}
	var err error
	if v.Pictures, err = inlineAll(pictures(c.A, c.B)); err != nil {
		return err
	}
	return comparePage.Execute(w, v)
}

// pair is what both runs looked like at one time, or one run alone.
type pair struct {
	When string
	A, B template.HTML
}
