package watch

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"hearsay/internal/quantity"
)

const (
	// formationSpansWithin is how long the trace waits for the peers' spans. Peers that start
	// before their collector export only at the second or third attempt.
	formationSpansWithin = 10 * time.Second
	// maxNamedDiscoveries is how many discovered peers fit into the name of a span in Jaeger. With
	// more, the name has their number.
	maxNamedDiscoveries = 7
	// maxUnlinkedRows is how many dials that made no link get a row. The others are events of their
	// peer's span. Six peers with twelve links then have at most 23 rows, which fit on a screen.
	maxUnlinkedRows = 4
)

// TraceFormation writes one trace of how the mesh formed, and returns its ID. Call it once, when
// the mesh has formed. The ID is empty if the lab has received no span of a peer's start.
func (w *Watch) TraceFormation(ctx context.Context) (trace string) {
	ctx, cancel := context.WithTimeout(ctx, formationSpansWithin)
	defer cancel()
	// After the timeout, a link without a span is drawn at the time that its peer reports.
	_ = w.Until(ctx, func(m *Model) bool { return m.formation.complete() })
	defer w.lock()()
	spans := w.model.formation.trace()
	if len(spans) == 0 {
		return ""
	}
	w.emit(spans)
	return refOf(spans[0].Span).Trace.String()
}

// trace returns the root span, a span for each peer, and beneath that one for each of its dials.
// Discoveries are events of a peer's span, since six peers would need 30 more rows for them.
func (fo *formation) trace() []faultSpan {
	dials, omitted := untilLastLink(fo.dialSteps())
	if len(fo.moves[stepAnnounce]) == 0 || len(dials) == 0 {
		return nil
	}
	peers := fo.peerSteps(dials)
	began := peers[0].start
	ref := labRef("formed", began, 0)
	root := labSpan(ref, "the mesh formed", began, began)
	w := traceWriter{roster: fo.roster, ref: ref, began: began, omitted: omitted + fo.omitted}
	return w.write(root, peers)
}

func (fo *formation) dialSteps() (list []step) {
	for _, x := range distinctDials(fo.moves[stepDial]) {
		if fo.afterFault(x) {
			continue
		}
		s := dialStep(fo.roster, x)
		// Jaeger shows the peer in each row, and its column has no room for that name twice.
		s.name = strings.TrimPrefix(s.name, fo.roster.name(x.peer)+" ")
		list = append(list, s)
	}
	slices.SortStableFunc(list, byStart)
	return list
}

// peerSteps returns one step for each peer that acted before the last dial ended, in the order in
// which the peers began.
func (fo *formation) peerSteps(dials []step) (list []step) {
	formed := slices.MaxFunc(dials, func(a, b step) int { return a.end.Compare(b.end) }).end
	index := map[int]int{}
	found := map[int][]string{}
	extend := func(peer int, start, end time.Time) *step {
		if _, ok := index[peer]; !ok {
			index[peer] = len(list)
			list = append(list, step{kind: stepAnnounce, actor: peer, peers: []int{peer}, start: start})
		}
		s := &list[index[peer]]
		s.start = earlier(s.start, start)
		s.end = later(s.end, end)
		return s
	}
	for _, x := range slices.Concat(fo.moves[stepAnnounce], fo.moves[stepDiscover]) {
		if x.start.After(formed) {
			continue
		}
		s := extend(x.peer, x.start, x.end)
		if x.kind == stepDiscover {
			s.ticks = append(s.ticks, tick{"discovered " + x.farName, x.start})
			found[x.peer] = append(found[x.peer], x.farName)
		} else {
			s.source = cmp.Or(s.source, x.source)
		}
	}
	rows := unlinkedRows(dials)
	for i, d := range dials {
		s := extend(d.actor, d.start, d.end)
		if d.outcome == dialLinked || slices.Contains(rows, i) {
			s.dials = append(s.dials, d)
		} else {
			s.ticks = append(s.ticks, tick{d.name, d.end})
		}
	}
	for i := range list {
		list[i].name = describeArrival(&list[i], found[list[i].actor])
	}
	slices.SortStableFunc(list, byStart)
	return list
}

// unlinkedRows returns the indexes of the unsuccessful dials that get a row. Cancelled dials come
// last, because they only say that another dial was faster.
func unlinkedRows(dials []step) []int {
	var rows, cancelled []int
	for i, d := range dials {
		switch d.outcome {
		case dialLinked:
		case "cancelled":
			cancelled = append(cancelled, i)
		default:
			rows = append(rows, i)
		}
	}
	rows = append(rows, cancelled...)
	return rows[:min(len(rows), maxUnlinkedRows)]
}

// describeArrival returns a text such as "announced, found peer-1,3,4".
func describeArrival(s *step, names []string) string {
	text := "announced"
	if s.source == (SpanRef{}) {
		text = "joined"
	}
	slices.Sort(names)
	names = slices.Compact(names)
	switch {
	case len(names) == 0:
		return text
	case len(names) > maxNamedDiscoveries:
		return text + ", found " + quantity.Count(len(names), "peer")
	}
	list := strings.Join(names, ",")
	if strings.HasPrefix(list, "peer-") {
		list = strings.ReplaceAll(list, ",peer-", ",")
	}
	return text + ", found " + list
}
