package nemesis_test

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// sampleValueWrites are of one topic. The last two overlap, and one of them is a deletion.
func sampleValueWrites() []write {
	at := func(text string, second time.Duration) write {
		return write{Writer: "a", Topic: "t", Text: text, Deletes: text == "del", Begun: second * time.Second, Acknowledged: second * time.Second, IDs: []string{text}}
	}
	return []write{at("old", 1), at("del", 5), at("new", 5)}
}

// sampleValues reads words such as new:3, which is a write and its version.
func sampleValues(words string) (got []delivery) {
	for word := range strings.FieldsSeq(words) {
		id, version, _ := strings.Cut(word, ":")
		got = append(got, delivery{ID: id, Topic: "t", Kept: true, Version: version, Text: strings.TrimPrefix(id, "del")})
	}
	return got
}

func TestCheckerJudgesValues(t *testing.T) {
	for _, c := range []struct {
		name, a, b, mirror string
		writes             int
		want               []anomaly
	}{
		{"all end on the winner", "new", "new", "old:1 del:2 new:3", 3, nil},
		{"or on the deletion that overlapped it", "", "", "old:1 new:2 del:3", 3, nil},
		{"a kill may repeat the last line", "new", "new", "new:3 new:3", 3, nil},
		{"an earlier write has won", "old", "old", "old:1", 3, []anomaly{{valueLost, "a", "t"}}},
		{"a deleted value is back", "old", "old", "old:1", 2, []anomaly{{valueLost, "a", "t"}}},
		{"a value is gone that none deleted", "", "", "", 1, []anomaly{{valueLost, "a", "t"}}},
		{"peers differ", "new", "", "new:3", 3, []anomaly{{diverged, "b", "t"}}},
		{"a mirror has missed the deletion", "", "", "old:1", 3, []anomaly{{diverged, "m", "t"}}},
		{"a version falls", "new", "new", "del:4 new:3", 3, []anomaly{{wentBack, "m", "t=new"}}},
		{"a version is missing", "new", "new", "new", 3, []anomaly{{wentBack, "m", "t=new"}}},
		{"versions hide a step back", "new", "new", "del:1 old:2 new:3", 3, []anomaly{{wentBack, "m", "t=old"}}},
		{"a value of no writer", "new", "new", "odd:1 new:3", 3, []anomaly{{invented, "m", "t=odd"}}},
	} {
		h := history{
			ValueWrites: sampleValueWrites()[:c.writes],
			Tables:      []table{reading{Reader: "a", Got: sampleValues(c.a)}.table(), reading{Reader: "b", Got: sampleValues(c.b)}.table()},
			Mirrors:     []reading{{Reader: "m", Got: sampleValues(c.mirror)}},
		}
		if found := check(h); !slices.Equal(found, c.want) {
			t.Errorf("%s: found %v, want %v", c.name, found, c.want)
		}
	}
}
