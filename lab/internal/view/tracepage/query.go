package tracepage

import (
	"encoding/json"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strconv"
	"time"
)

// defaultLimit is the number of results that Jaeger's search form proposes.
const defaultLimit = 20

// query is the content of Jaeger's search form. A trace matches if one span meets all conditions.
type query struct {
	service           string
	operation         string // An empty operation matches all.
	tags              map[string]string
	start, end        uint64 // These bound the span's start, in Unix microseconds.
	shortest, longest time.Duration
	limit             uint64 // Zero means no limit.
}

func parseQuery(form url.Values) (q query, err error) {
	q = query{
		service: form.Get("service"), operation: form.Get("operation"),
		end: math.MaxUint64, longest: math.MaxInt64, limit: defaultLimit,
	}
	for name, number := range map[string]*uint64{"start": &q.start, "end": &q.end, "limit": &q.limit} {
		if text := form.Get(name); text != "" {
			*number, err = strconv.ParseUint(text, 10, 64)
		}
		if err != nil {
			return q, fmt.Errorf("%s must be a whole number that is not negative: %w", name, err)
		}
	}
	for name, duration := range map[string]*time.Duration{"minDuration": &q.shortest, "maxDuration": &q.longest} {
		if text := form.Get(name); text != "" {
			*duration, err = time.ParseDuration(text)
		}
		if err != nil {
			return q, fmt.Errorf("%s must be a duration such as 5ms: %w", name, err)
		}
	}
	if text := form.Get("tags"); text != "" {
		if err := json.Unmarshal([]byte(text), &q.tags); err != nil {
			return q, fmt.Errorf("tags must be a JSON object of strings: %w", err)
		}
	}
	return q, nil
}

// lookBackFrom makes a period such as "last hour" count back from the given time. By the browser's
// clock it would find nothing in a simulation, a lesson or a replay.
func (q *query) lookBackFrom(newest uint64) {
	q.start = newest - min(newest, q.end-q.start)
	q.end = math.MaxUint64
}

func (q *query) matches(t trace) bool {
	return slices.ContainsFunc(t.Spans, func(s span) bool { return q.matchesSpan(s, t.Processes[s.ProcessID]) })
}

func (q *query) matchesSpan(s span, p process) bool {
	duration := time.Duration(s.Duration) * time.Microsecond
	switch {
	case p.ServiceName != q.service,
		q.operation != "" && s.OperationName != q.operation,
		s.StartTime < q.start || s.StartTime > q.end,
		duration < q.shortest || duration > q.longest:
		return false
	}
	tags := slices.Concat(s.Tags, p.Tags)
	for _, e := range s.Logs {
		tags = append(tags, e.Fields...)
	}
	for key, value := range q.tags {
		if !slices.ContainsFunc(tags, func(t tag) bool { return t.Key == key && t.text() == value }) {
			return false
		}
	}
	return true
}
