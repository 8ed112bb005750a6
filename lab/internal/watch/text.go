package watch

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"hearsay/internal/quantity"
)

// Duplicates says how many copies of a message came in vain.
func Duplicates(n int) string {
	if n == 1 {
		return "1 duplicate copy"
	}
	return quantity.Number(n) + " duplicate copies"
}

func clock(t time.Time) string { return t.Local().Format("15:04:05.000") }

// clockAfter is clock with the day, if that is not the day of an earlier time.
func clockAfter(t, earlier time.Time) string {
	if t.Local().Format(time.DateOnly) == earlier.Local().Format(time.DateOnly) {
		return clock(t)
	}
	return t.Local().Format("Mon 2 Jan ") + clock(t)
}

// String tells an account to a person. Its times are the peers' own where their spans have come.
func (a *Account) String() string {
	var b strings.Builder
	from := quantity.Plain(a.Name)
	if a.Probe {
		from += " (the lab asks, to see whether messages flow)"
	}
	when := clock(a.Said)
	switch {
	case a.MissingSpans.Undated:
		when = "at an unknown time"
	case a.MissingSpans.Estimated:
		when = "about " + when
	}
	fate := fmt.Sprintf("received by %d of %d", a.Heard, a.Owed)
	if a.Owed == 0 {
		fate = "expected at no other peer"
	}
	if a.Died {
		fate = "died with its publisher"
	}
	fmt.Fprintf(&b, "%s from %s, %s: %s", a.Title(60), from, when, fate)
	if a.TookMS >= 0 {
		fmt.Fprintf(&b, " in %s", quantity.Millis(a.TookMS))
	}
	switch {
	case a.Further > 0:
		b.WriteString("; " + Duplicates(a.Further))
	case a.Traced && a.Heard > 0:
		b.WriteString("; no duplicates")
	}
	b.WriteString("\n")
	for _, h := range a.Headers {
		fmt.Fprintf(&b, "header %s=%s\n", quantity.Plain(h.Key), quantity.Plain(h.Value))
	}
	a.writeTree(&b)
	if len(a.Missing) > 0 {
		b.WriteString("not received by\n")
		for _, x := range a.Missing {
			fmt.Fprintf(&b, "   %-9s %s\n", quantity.Plain(x.Name), x.say(a))
		}
	}
	writeFetched(&b, a.Others)
	writeAwaited(&b, a.Others)
	writeOthers(&b, a.Others)
	if a.Note != "" {
		b.WriteString(a.Note + "\n")
	}
	if a.Trace != "" {
		fmt.Fprintf(&b, "trace %s\n", a.Trace)
	}
	return strings.TrimSuffix(b.String(), "\n")
}

func (a *Account) Missed() string {
	if a == nil {
		return "nothing is known of such a message"
	}
	var whys []string
	names := map[string][]string{}
	for _, x := range a.Missing {
		if names[x.Why] == nil {
			whys = append(whys, x.Why)
		}
		names[x.Why] = append(names[x.Why], x.Name)
	}
	return "missed by " + quantity.Join(whys, ", ", func(why string) string { return quantity.Names(names[why]) + " (" + why + ")" })
}

func (a *Account) writeTree(b *strings.Builder) {
	// more[d] is whether another line of that depth comes below, so that its parent's line goes on.
	more := map[int]bool{}
	lines := make([]string, len(a.Tree))
	for i := len(a.Tree) - 1; i >= 0; i-- {
		t := &a.Tree[i]
		var line strings.Builder
		for d := 1; d < t.Depth; d++ {
			line.WriteString(map[bool]string{true: "│  ", false: "   "}[more[d]])
		}
		switch {
		case a.detached(t):
			line.WriteString("   ")
		case t.Depth > 0:
			line.WriteString(map[bool]string{true: "├─ ", false: "└─ "}[more[t.Depth]])
		}
		more[t.Depth] = !a.detached(t)
		for d := t.Depth + 1; d <= len(a.Tree); d++ {
			delete(more, d)
		}
		line.WriteString(t.say())
		lines[i] = line.String()
	}
	headed := false
	for i, line := range lines {
		if !headed && a.detached(&a.Tree[i]) {
			b.WriteString("reached by an unknown path\n")
			headed = true
		}
		b.WriteString(line + "\n")
	}
}

// detached reports whether a delivery is beneath the publisher only because its path is unknown. Those come last in Tree.
func (a *Account) detached(t *Telling) bool {
	return t.Depth == 1 && (t.From == 0 || t.From != a.From)
}

// fewCopies is how many duplicates are told one by one. The first message comes over every link.
const fewCopies = 2

func (t *Telling) say() string {
	if t.Depth == 0 {
		return fmt.Sprintf("%-8s published", quantity.Plain(t.Name))
	}
	how := cmp.Or(quantity.Plain(t.Type), t.How)
	switch {
	case how == "":
		how = "sender unknown: its trace data is missing"
	case t.Why != "":
		how += ": " + t.Why
	}
	s := fmt.Sprintf("%-8s %7s   %s", quantity.Plain(t.Name), millisOrUnknown(t.AtMS), how)
	if t.Extra {
		s += " (not counted: the lab saw this peer arrive after the message was sent)"
	}
	for i, c := range t.More {
		if i == fewCopies && len(t.More) > fewCopies+1 {
			s += fmt.Sprintf("      and %d more", len(t.More)-fewCopies)
			break
		}
		s += fmt.Sprintf("      %s copy from %s at %s", ordinals[i], quantity.Plain(c.Name), millisOrUnknown(c.AtMS))
		if c.Type != "" {
			s += " (" + quantity.Plain(c.Type) + ")"
		}
	}
	return s
}

func millisOrUnknown(ms float64) string {
	if ms < 0 {
		return "?"
	}
	return quantity.Millis(ms)
}

// ordinals are enough for fewCopies and one more.
var ordinals = [...]string{"second", "third", "fourth"}

// say is why a peer misses the message, since when, which part it is in, and whether the message is kept for it.
func (x *Missing) say(a *Account) string {
	s := x.Why
	if x.Since != nil {
		s += " since " + clock(*x.Since)
		if d := a.Said.Sub(*x.Since); d > 0 {
			s += " (" + quantity.Time(d) + " before this was published)"
		}
	}
	if len(x.Part) > 1 {
		s += "; its part is " + quantity.List(x.Part)
	}
	switch {
	case len(x.Part) == 0: // nodes keep their values for ever
	case x.Until == nil && a.Saved && x.Later: // it waits on a disk
	case x.Until == nil && !x.Gone:
		s += "; no peer keeps it any more"
	case x.Until != nil:
		s += "; kept for it by " + quantity.Count(len(x.Kept), "peer") + " until " + clockAfter(*x.Until, a.Said)
	}
	return s
}

// writeFetched says which peers have fetched the message after they joined or returned.
func writeFetched(b *strings.Builder, others []Other) {
	var names []string
	for _, o := range others {
		if o.Fetched {
			names = append(names, quantity.Plain(o.Name))
		}
	}
	if len(names) > 0 {
		fmt.Fprintf(b, "fetched later by %s\n", quantity.Names(names))
	}
}

// writeAwaited says which peers get the message when they start again.
func writeAwaited(b *strings.Builder, others []Other) {
	var names []string
	var why string
	for _, o := range others {
		if o.OnReturn {
			names = append(names, quantity.Plain(o.Name))
			why = o.Why
		}
	}
	switch {
	case len(names) == 1:
		fmt.Fprintf(b, "%s gets it when it returns: %s\n", names[0], why)
	case len(names) > 1:
		fmt.Fprintf(b, "%s are down, and get it when they return\n", quantity.Names(names))
	}
}

// writeOthers says which peers are not owed the message. After the end of many there would be a page of them, so it names those
// alone that are the first for their reason, and counts the others.
func writeOthers(b *strings.Builder, others []Other) {
	more, known := 0, map[string]bool{}
	for _, o := range others {
		if o.OnReturn || o.Fetched {
			continue
		}
		kind := strings.Fields(o.Why)[0]
		if known[kind] {
			more++
			continue
		}
		known[kind] = true
		fmt.Fprintf(b, "not expected at %s: %s\n", quantity.Plain(o.Name), o.Why)
	}
	if more > 0 {
		fmt.Fprintf(b, "nor at %s, for reasons like these\n", quantity.Count(more, "other peer"))
	}
}
