package lag

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"hearsay/peer/internal/sessions"
	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// isSelected reports whether the values of a topic are taken for records.
func isSelected(topic string) bool {
	return slices.ContainsFunc(Filters(), func(text string) bool {
		f, err := wire.ParseFilter(text)
		return err == nil && f.Match(topic)
	})
}

func TestARecordComesBackFromItsValue(t *testing.T) {
	anyName := rapid.StringN(1, -1, maxName).Filter(func(name string) bool { return CheckName(name) == nil })
	rapid.Check(t, func(t *rapid.T) {
		r := Record{Name: anyName.Draw(t, "name"), Peer: rapid.String().Draw(t, "peer"), Position: rapid.String().Draw(t, "position")}
		r.Filters = append(r.Filters, rapid.SliceOf(rapid.String()).Draw(t, "filters")...)
		topic := Topic(r.Name)
		if wire.CheckTopic(topic) != nil || !isSelected(topic) || r.Token() != topic {
			t.Fatalf("%q is no topic, is not selected, or is not the token %q", topic, r.Token())
		}
		if got := Records([]journal.Message{{Topic: topic, Text: r.Text()}}); !reflect.DeepEqual(got, []Record{r}) {
			t.Fatalf("got %+v, want %+v", got, r)
		}
	})
}

func TestRecordsAreThoseOfReadersAndSessions(t *testing.T) {
	session := sessions.Record{ClientID: "till", Since: 1, Position: "there", Filters: []sessions.Filter{{Text: "a", Options: 1}, {Text: "b"}}}
	topic := sessions.Topics + sessions.Hash("till") + "/1"
	got := Records([]journal.Message{
		{Topic: "prices", Name: "anna", Text: []byte(`{"position":"here"}`)},
		{Topic: topic, Name: "ben", Text: session.Encode()},
		{Topic: Topic("billing"), Name: "carl", Text: []byte("malformed")},
	})
	want := []Record{
		{Name: "billing"},
		{Name: "till", MQTT: true, Queued: []string{"a"}, Filters: []string{"a", "b"}, Peer: "ben", Position: "there"},
	}
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, want %+v", got, want)
	}
	if !isSelected(topic) || got[1].Token() != sessions.TokenName("till") {
		t.Errorf("the session is not selected, or has the wrong token %q", got[1].Token())
	}
}

func TestANameFitsIntoATopic(t *testing.T) {
	longest := strings.Repeat("n", maxName)
	if err := errors.Join(CheckName(longest), wire.CheckTopic(Topic(longest))); err != nil {
		t.Error(err)
	}
	for _, name := range []string{"", "a+", "#", longest + "n"} {
		if err := CheckName(name); !errors.Is(err, wire.ErrBadTopic) {
			t.Errorf("%q gives %v, want a bad topic", name, err)
		}
	}
}
