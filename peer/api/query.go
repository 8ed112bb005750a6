package api

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"hearsay/peer/internal/copies"
	"hearsay/peer/internal/ttl"
	"hearsay/peer/node"
	"hearsay/peer/units"
)

// parameters are those that each route with topics takes. It refuses others: with a mistyped one it would publish a plain
// message, or ignore a filter.
var parameters = map[string][]string{
	"/publish":       {"topic", "header", "keep", "transient", "ttl", "copies"},
	"/publish/lines": {"topic", "header", "keep", "transient", "ttl", "copies", "ids"},
	"/subscribe":     {"topic", "after", "history", "current", "deletions", "catchup", "keepalive", "notices", "positions", "transient", "since", "until", "name", "consumer_group", "share", "window", "label", "standby"},

	"/readers":  {"name"},
	"/import":   {"transient", "ttl", "copies", "keyed"},
	"/ask":      {"topic", "header", "all", "timeout"},
	"/members":  {"timeout"},
	"/presence": {"name", "watch", "keepalive"},
	"/values":   {"topic"},

	"DELETE /members": {"name"},

	"/wait/caught-up":   {"timeout", "progress", "alone"},
	"/wait/handed-over": {"timeout", "progress"},
}

// parametersOf prefers an entry for the method. It reports false for a route that ignores unknown parameters.
func parametersOf(method, path string) (names []string, strict bool) {
	if names, strict = parameters[method+" "+path]; !strict {
		names, strict = parameters[path]
	}
	return names, strict
}

// noParameter is in the refusal of an unknown parameter, in every release. A client knows an earlier release by it.
const noParameter = "has no parameter"

// strictQuery returns the query of a route with topics.
func strictQuery(r *http.Request) (url.Values, error) {
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return nil, fmt.Errorf("the query cannot be read: %w; write its special characters as %%XX", err)
	}
	known, _ := parametersOf(r.Method, r.URL.Path)
	for name := range query {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("%s %s %.64q; it has %s", r.URL.Path, noParameter, name, cmp.Or(strings.Join(known, ", "), "none"))
		}
	}
	return query, nil
}

// refuseTopics keeps a client of /messages from believing that its topic had an effect. Earlier releases ignore one there,
// so topics have routes of their own, which those answer with 404.
func refuseTopics(r *http.Request, instead string) error {
	query := r.URL.Query()
	names := []string{"topic", "header", "keep", "current", "deletions", "catchup", "ttl", "since", "until", "consumer_group"}
	if r.Method == http.MethodPost { // a stream may leave transient messages out, since earlier releases have none
		names = append(names, "transient", "copies")
	}
	for _, name := range names {
		if query.Has(name) {
			return fmt.Errorf("/messages has no parameter %q; use %s", name, instead)
		}
	}
	return nil
}

// postOf returns what a query says of a message.
func postOf(query url.Values) (post node.Post, err error) {
	if len(query["topic"]) > 1 {
		return post, errors.New("a message has one topic, and the query names several")
	}
	post.Topic = query.Get("topic")
	if post.Topic == "" && query.Has("topic") {
		return post, errors.New("the topic is empty; leave it out for a plain message")
	}
	for _, pair := range query["header"] {
		header, err := ParseHeader(pair)
		if err != nil {
			return post, err
		}
		post.Headers = append(post.Headers, header)
	}
	// A bare ?keep must not publish a message that is not kept.
	if post.Keep, err = bareSwitch(query, "keep"); err != nil {
		return post, err
	}
	kind, err := kindOf(query)
	if err != nil {
		return post, err
	}
	post.Transient = kind.Transient
	post.TTL = kind.TTL
	post.Copies = kind.Copies
	sample := post
	sample.Text = []byte("?") // without a text it would be taken for a deletion
	return post, sample.Check()
}

// kindOf returns whether a query asks for transient messages, for what time to live, and for how many copies.
func kindOf(query url.Values) (kind ImportOptions, err error) {
	if query.Has("copies") {
		if kind.Copies, err = copies.Parse(strings.Join(query["copies"], ",")); err != nil {
			return kind, fmt.Errorf("copies: %w", err)
		}
	}
	if kind.Transient, err = bareSwitch(query, "transient"); err != nil || !query.Has("ttl") {
		return kind, err
	}
	if kind.TTL, err = units.ParseDuration(query.Get("ttl")); err != nil {
		return kind, fmt.Errorf("ttl: %w", err)
	}
	return kind, ttl.Check(kind.TTL)
}

// ParseHeader reads KEY=VALUE.
func ParseHeader(pair string) (node.Header, error) {
	key, value, ok := strings.Cut(pair, "=")
	if !ok {
		return node.Header{}, fmt.Errorf("the header %.64q has no equals sign; write KEY=VALUE", pair)
	}
	return node.Header{Key: key, Value: value}, nil
}

// queryOf is the reverse of postOf.
func queryOf(post *node.Post) url.Values {
	query := url.Values{}
	if post.Topic != "" {
		query.Set("topic", post.Topic)
	}
	for _, h := range post.Headers {
		query.Add("header", h.Key+"="+h.Value)
	}
	if post.Keep {
		query.Set("keep", "true")
	}
	if post.Transient {
		query.Set("transient", "true")
	}
	if post.Copies != 0 {
		query.Set("copies", copies.Format(post.Copies))
	}
	if post.TTL != 0 {
		query.Set("ttl", post.TTL.String())
	}
	return query
}

// encodeQuery writes a space as %20, so that it is never taken for a wildcard.
func encodeQuery(query url.Values) string {
	return strings.ReplaceAll(query.Encode(), "+", "%20")
}

var rawSlash = regexp.MustCompile(`/|%2[Ff]`)

// filtersOf returns the filters of a query that strictQuery has accepted. Both wildcards mean something else in a URL, and
// a filter that is typed as it is would match nothing without a word: + is a space, and # ends the query.
func filtersOf(r *http.Request) ([]string, error) { return filtersNamed(r, "topic") }

// filtersNamed is filtersOf for the parameter of this name.
func filtersNamed(r *http.Request, parameter string) ([]string, error) {
	var filters []string
	for pair := range strings.SplitSeq(r.URL.RawQuery, "&") {
		name, raw, _ := strings.Cut(pair, "=")
		if name, _ := url.QueryUnescape(name); name != parameter {
			continue
		}
		if raw == "" || strings.HasSuffix(raw, "/") {
			return nil, fmt.Errorf("the filter %.64q seems to be cut short: in a URL, write # as %%23, and a slash at the end as %%2F", raw)
		}
		levels := rawSlash.Split(raw, -1)
		for i, level := range levels {
			if level != "+" {
				levels[i], _ = url.QueryUnescape(level)
			}
		}
		filters = append(filters, strings.Join(levels, "/"))
	}
	return filters, nil
}

func querySwitch(query url.Values, name string) (bool, error) {
	value := query.Get(name)
	on, err := strconv.ParseBool(cmp.Or(value, "false"))
	if err != nil {
		return false, fmt.Errorf("%s is %q; it must be true or false", name, value)
	}
	return on, nil
}

// bareSwitch is querySwitch for one that is on if it has no value.
func bareSwitch(query url.Values, name string) (bool, error) {
	on, err := querySwitch(query, name)
	return on || query.Has(name) && query.Get(name) == "", err
}

// switchedOff is for a switch that is on unless the query says false.
func switchedOff(query url.Values, name string) (bool, error) {
	on, err := bareSwitch(query, name)
	return query.Has(name) && !on, err
}
