package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"hearsay/lab/internal/kit/plots"
)

// writeCuts writes what was measured as Markdown: the share that is lost for each cut, what else happened in all of them, and
// the times of the cut that is pictured.
func (c choice) writeCuts(ctx context.Context, w io.Writer, rows [][]outcome) {
	head := []string{"Lost after a cut of"}
	for _, cut := range c.cuts {
		head = append(head, cut.title)
	}
	head = append(head, "repeated", "out of order", "caught up", "next message everywhere")
	fmt.Fprintf(w, "| %s |\n|---|%s\n", strings.Join(head, " | "), strings.Repeat("--:|", len(head)-1))
	for i, s := range c.systems {
		cells := []string{s.title + s.version(ctx)}
		repeated, disordered := 0, 0
		for k, o := range rows[i] {
			if c.cuts[k].short && !s.expires {
				cells = append(cells, "–")
				continue
			}
			cells = append(cells, o.lostShare())
			if o.refused > 0 {
				cells[len(cells)-1] += fmt.Sprintf(", %d refused", o.refused)
			}
			repeated, disordered = repeated+o.repeated, disordered+o.disordered
		}
		o := rows[i][c.pictured()]
		if o.lost > 0 {
			o.late = -1
		}
		cells = append(cells, fmt.Sprint(repeated), fmt.Sprint(disordered), seconds(o.late), seconds(o.fresh))
		fmt.Fprintf(w, "| %s |\n", strings.Join(cells, " | "))
	}
}

// writeSpeed measures how fast each system is, one after the other, and writes that.
func (c choice) writeSpeed(ctx context.Context, w io.Writer, say func(string, ...any)) {
	fmt.Fprint(w, "\n| Without a cut | thousand deliveries a second | share of the tree's | until the last peer has a message | times the tree's |\n|---|--:|--:|--:|--:|\n")
	var bare speed
	for i, s := range append([]system{tree}, c.systems...) {
		if s.rounds {
			continue
		}
		f, err := s.speed(ctx)
		if err != nil {
			say("%s, speed: %v", s.name, err)
			fmt.Fprintf(w, "| %s | ? | | ? | |\n", s.title)
			continue
		}
		if i == 0 {
			bare = f
		}
		say("%s, speed: %+v", s.name, f)
		rate := fmt.Sprintf("%.0f", f.rate/1000)
		if f.rate < 10_000 {
			rate = fmt.Sprintf("%.1f", f.rate/1000)
		}
		if f.lost > 0 {
			rate += fmt.Sprintf(", and %s lost", share(f.lost))
		}
		fmt.Fprintf(w, "| %s | %s | %.2f | %.1f ms | %.1f |\n", s.title, rate, f.rate/bare.rate, f.last.Seconds()*1000, float64(f.last)/float64(bare.last))
	}
}

// pictured is the cut of a minute, or the first that was measured.
func (c choice) pictured() int {
	return max(0, slices.IndexFunc(c.cuts, func(c cut) bool { return c.name == "60s" }))
}

// lostShare is the outcome in a table.
func (o outcome) lostShare() string {
	if o.err != nil {
		return "?"
	}
	return share(float64(o.lost) / float64(max(1, o.owed)))
}

// share writes what was lost of all.
func share(lost float64) string {
	switch {
	case lost == 0:
		return "0"
	case lost < 0.01:
		return fmt.Sprintf("%.1f %%", 100*lost)
	}
	return fmt.Sprintf("%.0f %%", 100*lost)
}

func seconds(d time.Duration) string {
	if d < 0 {
		return "never"
	}
	return fmt.Sprintf("%.0f s", d.Seconds())
}

// picture shows how the deliveries of each system go on through a cut.
func (c choice) picture(rows [][]outcome) plots.Chart {
	k := c.pictured()
	chart := plots.Chart{
		Name: "rivals", Title: "Six machines talk, and the network is cut in two halves for " + c.cuts[k].title,
		Subtitle: "of all deliveries that were due until then, those that were made",
		X:        plots.Axis{Label: "seconds since the cut"}, Y: plots.Axis{Label: "delivered", Max: 1, Unit: plots.Percent},
		Marks: []plots.Mark{{At: 0, Until: c.cuts[k].lasts.Seconds(), Name: "cut"}},
	}
	for i, s := range c.systems {
		line := plots.Line{Name: s.title}
		for _, m := range rows[i][k].curve {
			line.Points = append(line.Points, plots.Point{X: m.at.Seconds(), Y: m.share})
		}
		chart.Lines = append(chart.Lines, line)
	}
	return chart
}
