package site

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

func kept(topic, writer, text string, age time.Duration) api.Message {
	return api.Message{Topic: topic, Name: writer, Text: text, Time: night.Add(-age).Format(time.RFC3339Nano)}
}

func TestValuesAreSelectedAndOrdered(t *testing.T) {
	all := tableOf([]api.Message{kept("door", "hall", "open", time.Minute), kept("hall/temp", "roof", "20", time.Hour), kept("roof/temp", "roof", "3", 0)}, night)
	for query, want := range map[Query]string{
		{}:                    "door 1 min,hall/temp 1 h,roof/temp 0 s,",
		{Filter: "hall"}:      "door 1 min,hall/temp 1 h,",
		{Filter: "hall/#"}:    "hall/temp 1 h,",
		{Order: OldestFirst}:  "hall/temp 1 h,door 1 min,roof/temp 0 s,",
		{"+/temp", "newest"}:  "roof/temp 0 s,hall/temp 1 h,",
		{Filter: "elsewhere"}: "",
	} {
		values, err := all.query(query, night.Add(5*time.Second))
		got := ""
		for _, v := range values.Rows {
			got += v.Topic + " " + v.Age + ","
		}
		if err != nil || got != want || values.Total != 3 || values.Read != "5 s" {
			t.Errorf("%+v gives %+v (%v), want %s", query, values, err, want)
		}
	}
	for _, query := range []Query{{Filter: "a/#/b"}, {Order: "size"}} {
		if _, err := all.query(query, night); !errors.Is(err, ErrBadQuery) {
			t.Errorf("%+v: %v", query, err)
		}
	}
}

func TestThePageGetsFewAndShortValues(t *testing.T) {
	list := slices.Repeat([]api.Message{kept("a", "b", "x"+strings.Repeat("é", 1000), 0)}, 3*shownValues)
	values, err := tableOf(list, night).query(Query{}, night)
	if err != nil || values.Matching != len(list) || len(values.Rows) != shownValues {
		t.Fatalf("%d rows of %d (%v)", len(values.Rows), values.Matching, err)
	}
	if text := values.Rows[0].Text; len(text) > shownText+len("…") || !utf8.ValidString(text) {
		t.Errorf("the text is %q", text)
	}
}

func TestManySmallTopicsOutweighALargeOne(t *testing.T) {
	s := sample{span: time.Hour, whole: true}
	for i := range 100 {
		s.add(&api.Message{Topic: fmt.Sprintf("sensors/%02d", i)})
	}
	s.add(&api.Message{Topic: "sensors/50"})
	s.add(&api.Message{Topic: "orders/new", Text: strings.Repeat("x", 1000)})
	s.add(&api.Message{})
	var got []string
	for _, row := range topicsOf(&node.MessageStatus{}, &s).Rows {
		got = append(got, fmt.Sprintf("%s %v %d %.2f", row.Name, row.Within, row.Messages, row.Share))
	}
	want := []string{"sensors/# false 101 0.87", "sensors/50 true 2 0.02", "sensors/00 true 1 0.01", "sensors/01 true 1 0.01", "orders/new false 1 0.12", " false 1 0.01"}
	if !slices.Equal(got, want) {
		t.Errorf("the rows are %q, want %q", got, want)
	}
}

func TestASampleWidensAndSparesTheOldestMessages(t *testing.T) {
	hours := (10 * time.Hour).Milliseconds()
	log := &node.MessageStatus{Retained: 5 * sampleMessages, OldestMS: hours, ExpectedRetainMS: hours}
	var spans []time.Duration
	for span := firstSpan(log); span > 0; span = nextSpan(log, &sample{span: span}) {
		spans = append(spans, span)
	}
	if want := []time.Duration{54 * time.Minute, 216 * time.Minute, 9 * time.Hour}; !slices.Equal(spans, want) {
		t.Errorf("it reads %v, want %v", spans, want)
	}
	if span := nextSpan(log, &sample{span: time.Minute, messages: sampleMessages / 2}); span != 0 {
		t.Errorf("after a fair sample it reads %v", span)
	}
}

func TestPagesShareAReading(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c cache[int]
		readings := 0
		read := func(ctx context.Context) (int, time.Duration, error) {
			readings++
			return readings, time.Minute, ctx.Err()
		}
		closed, cancel := context.WithCancel(t.Context())
		cancel()
		for _, want := range []int{1, 1, 2} {
			if got, err := c.get(closed, read); got != want || err != nil {
				t.Errorf("got reading %d (%v), want %d", got, err, want)
			}
			time.Sleep(40 * time.Second)
		}
	})
}
