package nemesis_test

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// sampleWrites has two runs of peer a, with a1 and a2 in the first. Writer b never got an answer for b2.
func sampleWrites() []write {
	return []write{
		{Writer: "a", Text: "a1", Begun: 1 * time.Second, IDs: []string{"id-a1"}},
		{Writer: "a", Text: "a2", Begun: 2 * time.Second, IDs: []string{"id-a2", "id-a2"}},
		{Writer: "a", Text: "a3", Begun: 3 * time.Second, IDs: []string{"id-a3"}},
		{Writer: "b", Text: "b1", Begun: 1 * time.Second, IDs: []string{"id-b1"}},
		{Writer: "b", Text: "b2", Begun: 2 * time.Second, Failed: 3},
	}
}

// sampleDeliveries reads words. "|" is a kill of the reader. "gap" and "missed" mark the next message. An apostrophe gives a
// message another ID.
func sampleDeliveries(words string) []delivery {
	origins := map[string]string{"a1": "A", "a2": "A", "a3": "A again", "b1": "B", "b2": "B"}
	var got []delivery
	var next delivery
	for word := range strings.FieldsSeq(words) {
		switch word {
		case "|":
			next.Session++
		case "gap":
			next.Gap = true
		case "missed":
			next.Missed = 1
		default:
			next.ID = "id-" + word
			next.Text = strings.TrimSuffix(word, "'")
			next.Origin = origins[next.Text]
			got = append(got, next)
			next = delivery{Session: next.Session}
		}
	}
	return got
}

func TestCheckerJudgesAReader(t *testing.T) {
	both := []string{"a", "b"}
	plain := reading{Writers: both}
	command := reading{Writers: both, MayRepeat: true}
	late := reading{Writers: both, CatchesUp: true}
	for _, c := range []struct {
		name    string
		reader  reading
		got     string
		rule    rule // none if the reading is right
		subject string
	}{
		{"writers have no order among them", plain, "a1 b1 a2 a3", "", ""},
		{"an unacknowledged message may come", plain, "b1 b2 a1 a2 a3", "", ""},
		{"a gap may be shown although nothing is missing", plain, "a1 gap a2 a3 b1", "", ""},
		{"a filter leaves out a writer", reading{Writers: []string{"b"}}, "b1", "", ""},
		{"what was written before the reader began is not due", reading{Writers: both, Since: 2 * time.Second}, "a2 a3", "", ""},
		{"what was written as it began is due", reading{Writers: both, Since: 2 * time.Second}, "a3", lostSilently, "a2"},
		{"a hole", plain, "a1 a3 b1", lostSilently, "a2"},
		{"a missing end", plain, "a1 a2 b1", lostSilently, "a3"},
		{"a gap does not excuse a loss", plain, "a1 gap a3 b1", lost, "a2"},
		{"nor does a count", plain, "a1 missed a3 b1", lost, "a2"},
		{"a repeat after a kill", plain, "a1 a2 | a2 a3 b1", repeated, "a2"},
		{"a command is repeated after each kill", command, "a1 a2 | a2 | a2 a3 b1", "", ""},
		{"perhaps after another writer's message", command, "a1 a2 | b1 a2 a3", "", ""},
		{"once for each kill", command, "a1 a2 | a2 b1 a2 a3", repeated, "a2"},
		{"but not without a kill", command, "a1 a2 a2 a3 b1", repeated, "a2"},
		{"and only the last one", command, "a1 a2 | a1 a3 b1", repeated, "a1"},
		{"a retry made a second message", command, "a1 a2 | a2' a3 b1", publishedTwice, "a2"},
		{"also of an unacknowledged one", plain, "a1 a2 a3 b1 b2 b2'", publishedTwice, "b2"},
		{"the message is not the acknowledged one", plain, "a1 a2' a3 b1", publishedTwice, "a2"},
		{"one run out of order", plain, "a2 a1 a3 b1", reordered, "a1"},
		{"a live reader may get a later run first", plain, "a1 a3 a2 b1", "", ""},
		{"a reader that catches up may not", late, "a1 a3 a2 b1", runsReordered, "a2"},
		{"a text of no writer", plain, "a1 a2 a3 b1 c1", invented, "c1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.reader.Reader = "r"
			c.reader.Got = sampleDeliveries(c.got)
			var want []anomaly
			if c.rule != "" {
				want = []anomaly{{c.rule, "r", c.subject}}
			}
			found := check(history{Writes: sampleWrites(), Readings: []reading{c.reader}})
			if !slices.Equal(found, want) {
				t.Errorf("%s: found %v, want %v", c.got, found, want)
			}
		})
	}
}

func TestCheckerFindsTwoAnswersToOneKey(t *testing.T) {
	writes := sampleWrites()
	writes[1].IDs = []string{"id-a2", "another", "id-a2"}
	want := []anomaly{{publishedTwice, "writer a", "a2"}}
	if found := check(history{Writes: writes}); !slices.Equal(found, want) {
		t.Errorf("found %v, want %v", found, want)
	}
}
