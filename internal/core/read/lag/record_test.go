package lag

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/member/presence"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/wire"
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
		r.Topics = []string{topic}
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
		{Name: "billing", Topics: []string{Topic("billing")}},
		{Name: "till", MQTT: true, Queued: []string{"a"}, Filters: []string{"a", "b"}, Peer: "ben", Position: "there", Topics: []string{topic}, Open: true},
	}
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, want %+v", got, want)
	}
	if !isSelected(topic) || got[1].Token() != sessions.TokenName("till") {
		t.Errorf("the session is not selected, or has the wrong token %q", got[1].Token())
	}
}

func TestAFailureIsDatedWithoutItsWritersClock(t *testing.T) {
	wrong := time.Unix(60, 0)
	r := Record{Failure: NewFailure("exit status 1", wrong), Written: wrong.Add(time.Minute).UnixMilli()}
	got := Records([]journal.Message{{Topic: Topic("billing"), Text: r.Text(), Published: began}})[0].Failure
	if want := NewFailure("exit status 1", began.Add(-time.Minute)); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestALongFailureIsCutBetweenCharacters(t *testing.T) {
	got := NewFailure("x"+strings.Repeat("ä", maxFailure), began).Text
	if want := "x" + strings.Repeat("ä", maxFailure/2-1) + "…"; got != want {
		t.Errorf("got %q", got)
	}
}

func TestEachHolderOfANameGetsARecord(t *testing.T) {
	stored := Record{Name: "billing", Peer: "ben", Position: "stored"}
	own := Record{Peer: "anna", Position: "own"}
	large := Record{Peer: "anna", Position: strings.Repeat("p", presence.MaxData)}
	token := func(peer string, data []byte) presence.Token {
		return presence.Token{Name: Topic("billing"), PeerName: peer, Data: data}
	}
	for name, test := range map[string]struct {
		tokens []presence.Token
		want   []string
	}{
		"nobody":            {[]presence.Token{{Name: "billing"}}, []string{"ben stored false false"}},
		"one":               {[]presence.Token{token("ben", nil)}, []string{"ben stored true false"}},
		"two":               {[]presence.Token{token("anna", own.TokenData()), token("ben", nil)}, []string{"anna own true true", "ben stored true true"}},
		"one without data":  {[]presence.Token{token("anna", nil), token("ben", nil)}, []string{"anna  true true", "ben stored true true"}},
		"a large position":  {[]presence.Token{token("anna", large.TokenData()), token("ben", nil)}, []string{"anna  true true", "ben stored true true"}},
		"the other is gone": {[]presence.Token{token("anna", own.TokenData())}, []string{"anna own true false"}},
	} {
		var got []string
		for _, r := range Connect([]Record{stored}, test.tokens) {
			got = append(got, fmt.Sprint(r.Peer, " ", r.Position, " ", r.Connected, r.Shared))
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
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
