package api

import (
	"cmp"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"testing"
	"time"

	"hearsay/peer/node"
)

func requestWithQuery(path, query string) *http.Request {
	return &http.Request{URL: &url.URL{Path: path, RawQuery: query}}
}

// The server reads an accepted post in the same way after the client has written it again.
func FuzzPublishQuery(f *testing.F) {
	f.Add("topic=a/b+c&header=k%3Dv%3Dw&header=x=%26&keep&copies=2")
	f.Add("topic=a&transient=true&ttl=1.5s")
	f.Add("topic=a/%23&hidden")
	parse := func(text string) (node.Post, error) {
		query, err := strictQuery(requestWithQuery("/publish", text))
		if err != nil {
			return node.Post{}, err
		}
		return postOf(query)
	}
	f.Fuzz(func(t *testing.T, text string) {
		post, err := parse(text)
		if err != nil {
			return
		}
		query := queryOf(&post)
		if post.Hidden {
			query.Set("hidden", "true")
		}
		if again, err := parse(encodeQuery(query)); err != nil || !reflect.DeepEqual(again, post) {
			t.Fatalf("%+v returns as %+v: %v", post, again, err)
		}
	})
}

// No filter of a subscription is dropped or changed in a round trip, and the accepted options are within their bounds.
func FuzzSubscribeQuery(f *testing.F) {
	f.Add("topic=a/+/c&%74opic=b+c/%23&current&deletions&positions=5s&name=till")
	f.Add("topic=a%2F&since=2020-01-02T03:04:05Z&until=+1h&transient=false&after=")
	f.Add("consumer_group=g&share&window=3&standby=10s&history=true")
	f.Add("positions=2h")
	f.Fuzz(func(t *testing.T, text string) {
		r := requestWithQuery("/subscribe", text)
		query, queryErr := strictQuery(r)
		want, err := parseStreamRequest(r)
		filters, filterErr := filtersOf(r)
		member, memberErr := parseMember(query, &want)
		if cmp.Or(queryErr, err, filterErr, memberErr, want.parseCurrent(query), want.parseWindow(query), want.parseReader(r, query)) != nil {
			return
		}
		again, err := filtersOf(requestWithQuery("/subscribe", encodeQuery(url.Values{"topic": filters})))
		if err != nil || len(filters) != len(query["topic"]) || !slices.Equal(again, filters) {
			t.Fatalf("the filters %q are read as %q, and return as %q: %v", query["topic"], filters, again, err)
		}
		if want.positions < 0 || want.positions > maxPositionsEvery || want.Since.After(time.Now().Add(clockSlack)) {
			t.Fatalf("%+v is accepted", want)
		}
		if member != nil && (member.Window < 0 || member.StandBy < 0 || want.Position != "") {
			t.Fatalf("the member %+v is accepted, at %q", member, want.Position)
		}
	})
}

// An accepted timeout is positive and survives a round trip. That of a request to other peers is bounded too.
func FuzzTimeoutQuery(f *testing.F) {
	for _, text := range []string{"2s", "1d12h", "0", "-1s", "999999999d"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		query := url.Values{"timeout": {text}}
		wait, waitErr := waitTimeout(query)
		if ask, err := queryTimeout(query, time.Second); err == nil && (ask != wait || ask > node.MaxAskFor) {
			t.Fatalf("a request gets %v, and a wait %v", ask, wait)
		}
		if waitErr != nil {
			return
		}
		if again, err := waitTimeout(url.Values{"timeout": {wait.String()}}); err != nil || wait <= 0 || again != wait {
			t.Fatalf("%v returns as %v: %v", wait, again, err)
		}
	})
}
