package sessions

import (
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestListJoinsTheRecordsOfBothForms(t *testing.T) {
	later := Record{ClientID: "till", Since: 9, Written: 9, Position: "later", Filters: []Filter{{Text: "b"}}}
	got := List(maps.All(map[string][]byte{
		OldTopics + "1": []byte(`{"format":1,"client":"till","since":7,"position":"earlier","filters":[{"filter":"a","options":1}]}`),
		Topics + "1/p":  later.Encode(),
		Topics + "2/p":  []byte("damaged"),
		"prices":        later.Encode(),
	}))
	for _, s := range got {
		slices.Sort(s.Topics)
	}
	want := []Summary{{"till", []string{"a", "b"}, []string{"a"}, "later", Topics + "1/p", true, []string{Topics + "1/p", OldTopics + "1"}}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
}

func TestTokensAreNamedAsInEarlierReleases(t *testing.T) {
	for c := range rune(256) {
		if got, want := TokenName(string(c)), "mqtt/"+strings.ReplaceAll(url.PathEscape(string(c)), "+", "%2B"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestACleanStartVoidsEarlierRecords(t *testing.T) {
	if r := Merge([]*Record{{Since: 1, Filters: []Filter{{Text: "a"}}}, {Since: 3, Floor: 2}}, 4); len(r.Filters) > 0 {
		t.Errorf("got %+v", r)
	}
}
