package api

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/peer/node"
)

func TestAPeerThatIsAloneSaysSoWithItsValues(t *testing.T) {
	t.Parallel()
	_, s := serve(t)
	c := NewClient(s.Addr())
	send(t, c, node.Post{Topic: "a", Keep: true, Text: []byte("1")})
	snapshot, err := c.Snapshot(patient(t), "a")
	must(t, err)
	if !snapshot.Alone || len(snapshot.Values) != 1 || !snapshot.Values[0].Alone || snapshot.Values[0].Version == "" {
		t.Fatalf("the snapshot is %+v", snapshot)
	}
	feed := subscribe(t, c, node.ListenOptions{Current: true})
	value := nextLine(t, feed)
	live := nextLine(t, feed)
	if !feed.Alone || !value.Alone || !live.Live || !live.Alone {
		t.Errorf("the feed has %+v and %+v", value, live)
	}
	send(t, c, node.Post{Topic: "a", Keep: true})
	if deletion := nextLine(t, feed); deletion.Alone || deletion.Version <= value.Version {
		t.Errorf("%+v follows %+v", deletion, value)
	}
}

func TestCurrentValuesWithDeletionsAndBehindWhatWaits(t *testing.T) {
	t.Parallel()
	_, s := serve(t)
	c := NewClient(s.Addr())
	keep := func(topic, text string) { send(t, c, node.Post{Topic: topic, Keep: true, Text: []byte(text)}) }
	keep("old", "1")
	keep("gone", "1")
	keep("gone", "")
	_, err := c.Values(patient(t)) // all that is in the log now
	must(t, err)
	position := subscribe(t, c, node.ListenOptions{}).Start
	keep("new", "1")
	keep("new", "2")
	for want, options := range map[string]node.ListenOptions{
		"old=1 new=2":             {},
		"old=1 gone= new=2":       {Deletions: true},
		"new=1 new=2 old=1 gone=": {Deletions: true, CatchUp: true},
	} {
		options.Current = true
		options.Position = position
		feed := subscribe(t, c, options)
		var got []string
		for line := nextLine(t, feed); !line.Live; line = nextLine(t, feed) {
			got = append(got, line.Topic+"="+line.Text)
		}
		if !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("want %s, got %v", want, got)
		}
	}
	if code, body := do(t, "GET", s.URL()+"/subscribe?deletions=true", ""); code != http.StatusBadRequest || !strings.Contains(body, "current=true") {
		t.Errorf("without current: %d %s", code, body)
	}
}

// transport is a peer that a function plays.
type transport func(*http.Request) (*http.Response, error)

func (f transport) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestTheClientTellsAnIncompleteTable(t *testing.T) {
	c := NewClient("127.0.0.1:1").By(transport(func(*http.Request) (*http.Response, error) {
		w := httptest.NewRecorder()
		failValues(w, node.ErrIncomplete)
		return w.Result(), nil
	}))
	_, listErr := c.Values(t.Context())
	_, feedErr := c.Subscribe(t.Context(), node.ListenOptions{Current: true})
	for _, err := range []error{listErr, feedErr} {
		if refusal, ok := errors.AsType[*Refusal](err); !ok || refusal.Status != http.StatusServiceUnavailable || !errors.Is(err, node.ErrIncomplete) {
			t.Errorf("the error is %v", err)
		}
	}
}

func TestTheClientWaitsForASlowLoadAndNotForAFrozenPeer(t *testing.T) {
	for _, frozen := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c := NewClient("127.0.0.1:1").By(transport(func(r *http.Request) (*http.Response, error) {
				body, delay := "[]", 10*time.Minute
				if r.URL.Path == "/healthz" && !frozen {
					body, delay = "{}", 0
				}
				select {
				case <-time.After(delay):
					return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}, nil
				case <-r.Context().Done():
					return nil, r.Context().Err()
				}
			}))
			_, listErr := c.Values(t.Context())
			feed, feedErr := c.Subscribe(t.Context(), node.ListenOptions{Current: true})
			if feedErr == nil {
				feed.Close()
			}
			if (listErr != nil) != frozen || (feedErr != nil) != frozen {
				t.Errorf("frozen is %v, and the errors are %v and %v", frozen, listErr, feedErr)
			}
		})
	}
}
