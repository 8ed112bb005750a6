package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/internal/quantity"
)

// headline is one of the five key figures at the top of an HTML report.
type headline struct {
	Name, Value, Text string
	Bad               bool
}

func (d *Data) headlines() []headline {
	if d.Verdict.Nodes != nil {
		return d.nodeHeadlines()
	}
	if d.foreign {
		return []headline{d.delivery(), d.latency()}
	}
	return []headline{d.delivery(), d.latency(), d.recovery(), d.redundancy(), d.distance()}
}

func unmeasured(name, why string) headline {
	return headline{Name: name, Value: quantity.Unmeasured, Text: why}
}

func (d *Data) delivery() headline {
	f := &d.Verdict.Figures
	all := d.deliveries()
	due := all.Made + all.Undelivered()
	h := headline{Name: "Delivered", Value: quantity.Percent(all.Reliability())}
	switch {
	case f.Published == 0:
		h = unmeasured(h.Name, "No message was sent.")
	case due == 0:
		h = unmeasured(h.Name, "No message had an expected recipient.")
	default:
		h.Text = fmt.Sprintf("%s of %s, for %s.", quantity.Number(all.Made), quantity.Count(due, "delivery"), quantity.Count(f.Published, "message"))
	}
	var flaws []string
	for _, flaw := range []struct {
		count int
		what  string
	}{
		{all.Lost, "lost"}, {all.Expired, "expired"}, {all.Pending, "still pending"},
		{f.Duplicated, "made twice"}, {f.OutOfOrder, "out of order"}, {f.Unexpected, "unexpected"},
	} {
		if flaw.count > 0 {
			flaws = append(flaws, quantity.Number(flaw.count)+" "+flaw.what)
		}
	}
	switch {
	case len(flaws) > 0:
		h.Bad = true
		h.Text += " " + strings.Join(flaws, ", ") + "."
	case due > 0 && d.Verdict.Nodes == nil:
		h.Text += " None came twice or out of order."
	}
	return h
}

func (d *Data) latency() headline {
	const name = "Slowest delivery"
	f := d.common()
	if f.LatencyMax < 0 {
		return unmeasured(name, "Nothing was delivered.")
	}
	h := headline{Name: name, Value: quantity.Millis(f.LatencyMax)}
	toAll := 0
	for _, m := range d.Messages {
		if m.Everywhere() {
			toAll++
		}
	}
	switch {
	case f.LatencyP50 < 0:
		h.Text = "No message reached all peers."
	case toAll == 1:
		h.Text = fmt.Sprintf("One message reached all peers, in %s.", quantity.Millis(f.LatencyP50))
	default:
		h.Text = fmt.Sprintf("Of the messages that reached all peers, half did so within %s, and 95\u00a0%% within %s.", quantity.Millis(f.LatencyP50), quantity.Millis(f.LatencyP95))
	}
	return h
}

func (d *Data) recovery() headline {
	const name = "Slowest recovery"
	if !d.knowsLinks() {
		return unmeasured(name, "The run has no data on links.")
	}
	steps := d.steps()
	if last := steps[len(steps)-1]; last.Meshed < 0 {
		return headline{Name: name, Value: "none", Text: "The mesh was not whole when the run ended.", Bad: true}
	}
	var worst *step
	for i := range steps {
		if s := &steps[i]; s.Kind != begin && s.recovered && (worst == nil || s.Meshed > worst.Meshed) {
			worst = s
		}
	}
	switch {
	case worst == nil && len(steps) == 1:
		return unmeasured(name, "Nothing was broken.")
	case worst == nil && slices.ContainsFunc(steps, func(s step) bool { return s.frayed || s.Kind != begin && !s.harmless }):
		return unmeasured(name, "Links broke, and no single step's recovery can be timed.")
	case worst == nil:
		return unmeasured(name, "No step broke a link.")
	}
	h := headline{Name: name, Value: took(worst.Meshed), Text: fmt.Sprintf("From “%s” until %s was whole.", worst.Label, worst.whole)}
	if worst.Meshed == 0 {
		h = unmeasured(name, fmt.Sprintf("After “%s”, %s was whole %s.", worst.Label, worst.whole, after(0)))
	}
	h.Text += leftOut(steps, worst.Meshed)
	return h
}

// leftOut explains a mismatch in the report. The headline shows the slowest recovery that finished before the next
// step. The figure healed_ms can be longer, because it also counts recoveries that overlapped the next step. leftOut
// returns a sentence that names such a step, or "" if there is none.
func leftOut(steps []step, slowest time.Duration) (sentence string) {
	for _, s := range steps {
		if s.Kind != begin && !s.Harmless() && s.Meshed > slowest {
			slowest = s.Meshed
			sentence = fmt.Sprintf(" The next step began before the mesh had recovered from “%s”, so that recovery time (%s) counts only in healed_ms.", s.Label, took(s.Meshed))
		}
	}
	return sentence
}

func (d *Data) redundancy() headline {
	const name = "Copies"
	copies := d.cost().Copies
	if copies < 0 {
		return unmeasured(name, "No peer has counted a delivery.")
	}
	h := headline{Name: name, Value: decimals(copies, 2), Text: "Received for each delivery, on average; 1 means no duplicates."}
	if rmr := d.Verdict.Figures.RMR; rmr >= 0 && decimals(1+rmr, 2) != h.Value {
		h.Text += " While nothing was broken, it was " + decimals(1+rmr, 2) + "."
	}
	return h
}

func (d *Data) distance() headline {
	const name = "Hops"
	c := d.cost()
	if c.HopsMax < 0 {
		return unmeasured(name, "No delivery reported its hops.")
	}
	return headline{Name: name, Value: decimals(c.HopsMean, 1), Text: fmt.Sprintf("Links from the publisher to the farthest peer, on average; at most\u00a0%d.", c.HopsMax)}
}

// summary returns one sentence on how run B compares with run A, and at what cost.
func (c Comparison) summary() string {
	if c.A.endedEarly() || c.B.endedEarly() {
		return "The figures are not comparable, as " + c.fewer() + "."
	}
	var parts []string
	a, b := c.A.common(), c.B.common()
	if why := c.fewer(); why != "" {
		parts = append(parts, "latency is not comparable, as "+why)
	} else if a.LatencyP50 >= 0 && b.LatencyP50 >= 0 {
		parts = append(parts, fmt.Sprintf("median latency %s against %s", quantity.Millis(b.LatencyP50), quantity.Millis(a.LatencyP50)))
	}
	if x, y := c.A.Verdict.Nodes, c.B.Verdict.Nodes; x != nil && y != nil && hadClients(x) && hadClients(y) {
		parts = append(parts, fmt.Sprintf("msgs-per-op %s against %s", messageRate(y.PerOperation), messageRate(x.PerOperation)))
	} else if x != nil && y != nil && min(x.Broadcasts, y.Broadcasts) > 0 {
		parts = append(parts, fmt.Sprintf("messages for each broadcast %s against %s", messageRate(y.PerBroadcast), messageRate(x.PerBroadcast)))
	}
	costA, costB := c.A.cost(), c.B.cost()
	if costA.Copies >= 0 && costB.Copies >= 0 {
		parts = append(parts, fmt.Sprintf("copies for each delivery %s against %s", decimals(costB.Copies, 2), decimals(costA.Copies, 2)))
	}
	if costA.HopsMean >= 0 && costB.HopsMean >= 0 && c.fewer() == "" {
		parts = append(parts, fmt.Sprintf("hops %s against %s", decimals(costB.HopsMean, 1), decimals(costA.HopsMean, 1)))
	}
	if len(parts) == 0 {
		return ""
	}
	return "B against A: " + strings.Join(parts, "; ") + "."
}
