// Package tell tells people what happened in a simulated run: as a story with figures, and in pictures.
package tell

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/sim"
)

// Account tells a person what happened in a run: first the story, then the figures in words.
func Account(w io.Writer, r *sim.Run) {
	p := &r.Plan
	lost := ""
	if p.Loss > 0 {
		lost = fmt.Sprintf(", %s are lost", quantity.Percent(float64(p.Loss)))
	}
	fmt.Fprintf(w, "%s peers, seed %d, %s; each opens %s and serves %d; packets take %s%s\n\n", quantity.Number(p.Peers), p.Seed, broadcastOf(p),
		quantity.Count(p.Links, "link"), p.Serve, p.Latency, lost)
	story(w, r)
	fmt.Fprintln(w)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, f := range quantity.Figures(&r.Figures) {
		if f.Value != quantity.Unmeasured {
			fmt.Fprintf(t, "%s\t%s\t%s\n", f.Name, f.Value, f.Says)
		}
	}
	t.Flush()
}

type event struct {
	at   time.Duration
	text string
}

func story(w io.Writer, r *sim.Run) {
	events := slices.DeleteFunc(events(r), func(e event) bool { return e.at < 0 })
	slices.SortStableFunc(events, func(a, b event) int { return cmp.Compare(a.at, b.at) })
	for _, e := range events {
		first, more, _ := strings.Cut(e.text, "\n")
		fmt.Fprintf(w, "%9.3f s  %s\n", e.at.Seconds(), first)
		for line := range strings.Lines(more) {
			fmt.Fprintf(w, "%11s  %s\n", "", strings.TrimSpace(line))
		}
	}
}

// events are all that a run can come to; those that it did not have no time.
func events(r *sim.Run) (list []event) {
	p, t, f := &r.Plan, &r.Times, &r.Figures
	at := func(when time.Duration, format string, args ...any) {
		list = append(list, event{when, fmt.Sprintf(format, args...)})
	}
	if p.Siphoners > 0 {
		at(0, "the peers start, one by one, and %s that cannot be dialled", quantity.Number(p.Siphoners))
	} else {
		at(0, "the peers start, one by one")
	}
	at(t.Started, "the last one has started")
	at(t.Formed, "one mesh, %s after that", quantity.Time(t.Formed-t.Started))
	if p.Messages > 0 {
		heard := "all peers have them"
		if p.Messages == 1 {
			heard = "all peers have it"
		}
		if n := r.GivenUp.Said; n > 0 {
			heard = "not all peers have all of it\n" + gaveUp(p, n)
		}
		at(t.Said, "one peer has published %s, %s a second, and %s", quantity.Count(p.Messages, "message"), number(p.Rate), heard)
	}
	if p.Values+p.Transient > 0 {
		at(t.Spread, "one peer has published %s", spread(f.Values, f.Transient))
		at(t.SpreadAgain, "since the fault a survivor has published %s", spread(f.ValuesAfter, f.TransientAfter))
	}
	after := ""
	if t.Ended >= 0 {
		after = fmt.Sprintf("\n%s left, in %s; the largest has %s\n%s",
			quantity.Count(f.Living, "peer"), quantity.Count(f.Parts, "part"), quantity.Number(f.Largest), firstHeard(f))
	}
	if t.Ended > t.Broke {
		at(t.Broke, "%s", broke(p))
		at(t.Ended, "%s%s", ended(p, f.Churned), after)
	} else {
		at(t.Broke, "%s%s", broke(p), after)
	}
	at(t.Healed, "one mesh again, after %s", quantity.Time(t.Healed-t.Ended))
	if n := r.GivenUp.CaughtUp; n > 0 {
		at(t.CaughtUp, "what peers still keep of what had been published is everywhere, after %s\n%s", quantity.Time(t.CaughtUp-t.Ended), gaveUp(p, n))
	} else {
		at(t.CaughtUp, "all that had been published is everywhere, after %s", quantity.Time(t.CaughtUp-t.Ended))
	}
	if f.RMRAfter >= 0 {
		at(t.SaidOn, "another peer has published more: peers received %.2f copies of each message", f.RMRAfter+1)
	}
	at(t.Quiet, "the mesh rests")
	if v := r.World.Failed(); v != nil {
		at(v.At, "a promise is broken: %v", v)
	}
	if r.Stopped {
		at(t.End, "interrupted")
	} else {
		at(t.End, "the end")
	}
	return list
}

// spread says how values and transient messages fared, a line for each kind.
func spread(values, transient sim.Spread) string {
	var lines []string
	for _, kind := range []struct {
		sim.Spread
		noun string
	}{{values, "value"}, {transient, "transient message"}} {
		switch what := quantity.Count(kind.Published, kind.noun); {
		case kind.Published == 0:
		case kind.MSAll < 0:
			lines = append(lines, fmt.Sprintf("%s: not all peers have all, and %s of the deliveries were made", what, quantity.Percent(kind.Reliable)))
		default:
			lines = append(lines, fmt.Sprintf("%s: all peers had each within %s", what, quantity.Millis(kind.MSAll)))
		}
	}
	return strings.Join(lines, "\nand ")
}

// gaveUp says why not everybody has heard everything.
func gaveUp(p *sim.Plan, n int) string {
	return fmt.Sprintf("%s given up: peers keep %v of what is published (--retain-bytes), for %v (--retain)", quantity.Count(n, "delivery"), p.RetainBytes, p.Retain)
}

func broke(p *sim.Plan) string {
	var parts []string
	switch {
	case p.Silent:
		parts = append(parts, quantity.Count(p.Victims(), "machine")+" lost at one instant, without a word to their neighbors")
	case p.Kill > 0:
		parts = append(parts, quantity.Count(p.Victims(), "peer")+" killed at one instant")
	}
	if p.Partition {
		parts = append(parts, "the network is cut in half, and both sides go on talking")
	}
	if p.Churn > 0 {
		parts = append(parts, fmt.Sprintf("peers are killed, %s a second, and started again", number(p.Churn)))
	}
	return strings.Join(parts, "; ")
}

// ended says what of a fault has ended, in which so many peers were killed by turns.
func ended(p *sim.Plan, churned int) string {
	if p.Churn == 0 {
		return "the halves are joined"
	}
	s := "the killed are back: there were " + quantity.Number(churned)
	if p.Partition {
		s = "the halves are joined, and " + s
	}
	if asked := int(p.Churn * p.For.Seconds()); churned < asked {
		s += fmt.Sprintf(", not %s: two peers always stay, and a killed peer is away for %v to %v", quantity.Number(asked), sim.RestartFrom, sim.RestartTo)
	}
	return s
}

// firstHeard says how the first message after the fault fared.
func firstHeard(f *sim.Figures) string {
	x := f.First
	if x.Reliable < 0 {
		return "no peer published at this instant"
	}
	s := fmt.Sprintf("one of them publishes at this very instant: %s receive it within a second", quantity.Percent(x.InSecond))
	if x.MS99 >= 0 {
		s += fmt.Sprintf(", 99 %% after %s", quantity.Millis(x.MS99))
	}
	if x.MSAll >= 0 {
		s += fmt.Sprintf(", all after %s", quantity.Millis(x.MSAll))
	}
	return s
}

func number(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }
