package site

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"hearsay/lab/quantity"
	"hearsay/peer/api"
	"hearsay/peer/node"
)

const (
	// A sample of the log ends at each of these limits. The page then says so.
	sampleMessages = 100_000
	sampleBytes    = 32 << 20
	sampleFor      = 10 * time.Second
	// widening is by how much the next read goes further back, if a sample is so many times smaller than it may be.
	widening = 4
	// perMessage is about what a message takes in the log beside its topic, headers and text.
	perMessage = 64

	// shownBranches is how many first levels the page has, and shownPerBranch how many topics of each.
	shownBranches  = 8
	shownPerBranch = 3
)

// Topics is what fills the log.
type Topics struct {
	Summary string  `json:"summary"`
	Rows    []Topic `json:"rows"`
}

// Topic is the share of one topic, or of all that have one first level. The largest of those follow it, with Within.
type Topic struct {
	Name     string  `json:"name"`
	Within   bool    `json:"within"`
	Topics   int     `json:"topics"`
	Messages int     `json:"messages"`
	Size     string  `json:"size"`
	Share    float64 `json:"share"` // of the sample's bytes

	bytes int64
}

// sample counts the newest messages of the log.
type sample struct {
	span     time.Duration // how far it goes back
	whole    bool          // it has all messages of that time
	messages int
	bytes    int64
	topics   map[string]*Topic
}

func (s *sample) add(m *api.Message) {
	bytes := int64(perMessage + len(m.Topic) + cmp.Or(len(m.Base64)/4*3, len(m.Text)))
	for _, h := range m.AllHeaders() {
		bytes += int64(len(h.Key) + len(h.Value))
	}
	if s.topics == nil {
		s.topics = map[string]*Topic{}
	}
	t := s.topics[m.Topic]
	if t == nil {
		t = &Topic{Name: m.Topic, Topics: 1}
		s.topics[m.Topic] = t
	}
	t.Messages++
	t.bytes += bytes
	s.messages++
	s.bytes += bytes
}

func (s *sample) full() bool { return s.messages >= sampleMessages || s.bytes >= sampleBytes }

// longestSpan leaves out the messages that are about to leave the log. A reader that lost them would raise an alert.
func longestSpan(log *node.MessageStatus) time.Duration {
	const slack = time.Second // since the status was taken
	return min(time.Duration(log.OldestMS)*time.Millisecond+slack, time.Duration(log.ExpectedRetainMS)*time.Millisecond/10*9)
}

// firstSpan is the time that half fills a sample, at even traffic. It is 0 for an empty log.
func firstSpan(log *node.MessageStatus) time.Duration {
	if log.Retained == 0 {
		return 0
	}
	samples := max(float64(log.Retained)/sampleMessages, float64(log.RetainedBytes)/sampleBytes)
	return time.Duration(float64(longestSpan(log)) / max(2*samples, 1))
}

// nextSpan is the time to read after a sample, or 0 if that will do.
func nextSpan(log *node.MessageStatus, s *sample) time.Duration {
	if s.span >= longestSpan(log) || s.messages > sampleMessages/widening || s.bytes > sampleBytes/widening {
		return 0
	}
	return min(s.span*widening, longestSpan(log))
}

func topicsOf(log *node.MessageStatus, s *sample) Topics {
	summary := fmt.Sprintf("The log holds %s in %s of %s, and reaches back %s. At this traffic it keeps a message for %s.",
		quantity.Count(int(log.Retained), "message"), size(log.RetainedBytes), size(log.RetainBytes), age(log.OldestMS), age(log.ExpectedRetainMS))
	switch {
	case s.messages == 0:
	case s.whole:
		summary += fmt.Sprintf(" The shares are those of the last %s.", age(s.span.Milliseconds()))
	default:
		summary += fmt.Sprintf(" The shares are those of the first %s of the last %s.", quantity.Count(s.messages, "message"), age(s.span.Milliseconds()))
	}
	rows := s.largest()
	for i := range rows {
		rows[i].Size = size(rows[i].bytes)
		rows[i].Share = float64(rows[i].bytes) / float64(s.bytes)
	}
	return Topics{Summary: summary, Rows: rows}
}

// largest sums up the topics by their first level: a thousand sensors fill a log, and none of them stands out.
func (s *sample) largest() (rows []Topic) {
	bySize := func(a, b *Topic) int { return cmp.Or(cmp.Compare(b.bytes, a.bytes), strings.Compare(a.Name, b.Name)) }
	sums := map[string]*Topic{}
	within := map[*Topic][]*Topic{}
	for _, t := range slices.SortedFunc(maps.Values(s.topics), bySize) {
		level, _, _ := strings.Cut(t.Name, "/")
		branch := level + "/#"
		if t.Name == "" {
			branch = ""
		}
		sum := sums[branch]
		if sum == nil {
			sum = &Topic{Name: branch}
			sums[branch] = sum
		}
		sum.Topics++
		sum.Messages += t.Messages
		sum.bytes += t.bytes
		if len(within[sum]) < shownPerBranch {
			within[sum] = append(within[sum], t)
		}
	}
	branches := slices.SortedFunc(maps.Values(sums), bySize)
	for _, sum := range branches[:min(len(branches), shownBranches)] {
		if sum.Topics > 1 {
			rows = append(rows, *sum)
		}
		for _, t := range within[sum] {
			rows = append(rows, *t)
			rows[len(rows)-1].Within = sum.Topics > 1
		}
	}
	return rows
}
