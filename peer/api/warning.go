package api

import (
	"fmt"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"hearsay/peer/internal/diag/hint"
	"hearsay/peer/node"
)

const (
	// warningHeader carries a warning in an answer whose body has no place for one.
	warningHeader = "Hearsay-Warning"
	// logWarningEvery limits how often the warning is logged, so that a client that keeps reconnecting cannot fill the log.
	logWarningEvery = time.Minute
)

// warnOfFilters sets a warning header for the first filter that is valid but probably a mistake. It returns the warning, or
// "".
func (s *Server) warnOfFilters(w http.ResponseWriter, filters []string) string {
	for _, filter := range filters {
		warning := hint.SharedSubscription(filter)
		if warning == "" {
			continue
		}
		w.Header().Set(warningHeader, warning)
		now := time.Now()
		last := s.warned.Load()
		if (last == nil || now.Sub(*last) >= logWarningEvery) && s.warned.CompareAndSwap(last, &now) {
			s.log.Warn("a client of the API may wait for ever", "why", warning)
		}
		return warning
	}
	return ""
}

// joinWarnings makes one text of the warnings that are not empty.
func joinWarnings(warnings ...string) string {
	return strings.Join(slices.DeleteFunc(warnings, func(text string) bool { return text == "" }), "; ")
}

// setWarning puts the warnings, if there are any, into the response's header.
func setWarning(w http.ResponseWriter, warnings ...string) {
	if text := joinWarnings(warnings...); text != "" {
		w.Header().Set(warningHeader, text)
	}
}

// postWarning says how a published message may differ from what the client intended. source names the part of the request
// that held the text, such as "body".
func postWarning(post *node.Post, source string) string {
	var warnings []string
	if post.Keep && len(post.Text) == 0 {
		warnings = append(warnings, fmt.Sprintf("the %s was empty, which deletes the value of %q", source, post.Topic))
	}
	if err := post.CheckKey(); err != nil {
		warnings = append(warnings, err.Error())
	}
	return joinWarnings(warnings...)
}

// unconfirmedWarning returns the warning that goes with Published.Unconfirmed.
func unconfirmedWarning(unconfirmed bool) string {
	if !unconfirmed {
		return ""
	}
	return "no neighbor has confirmed this, so it is lost if the peer stops before one gets it"
}

// encodingWarning returns a warning if a body that is published as it came has a Content-Encoding.
func encodingWarning(r *http.Request) string {
	coding := contentCoding(r)
	if coding == "" {
		return ""
	}
	return fmt.Sprintf("the Content-Encoding %+.32q was not decoded, so readers get the bytes as they were sent; send them without it, or decode them in the readers", coding)
}

// charsetWarning returns a warning if the request declares a charset that is not a subset of UTF-8.
func charsetWarning(r *http.Request) string {
	_, parameters, _ := mime.ParseMediaType(r.Header.Get("Content-Type")) // A malformed type declares nothing.
	charset := parameters["charset"]
	if slices.Contains([]string{"", "utf-8", "utf8", "us-ascii", "ascii", "binary"}, strings.ToLower(charset)) {
		return ""
	}
	return fmt.Sprintf("the charset %+.32q was not converted, and readers take text as UTF-8; send UTF-8", charset)
}

// topicWarning returns a warning if a message has no topic, but its payload seems to name one.
func topicWarning(r *http.Request, topic string, payload []byte) string {
	if topic != "" || !hint.HasTopicField(r.Header.Get("Content-Type"), payload) {
		return ""
	}
	return "the body has a field topic, but the whole body is the payload, and the message has no topic; " +
		"use POST /publish?topic=TOPIC, or POST /import for JSON lines with topic and text"
}

// plusWarning returns a warning if a + in the topic or a header was decoded as a space. That is not an error, because many
// libraries encode a space as +.
func plusWarning(r *http.Request) string {
	for pair := range strings.SplitSeq(r.URL.RawQuery, "&") {
		name, raw, _ := strings.Cut(pair, "=")
		if !strings.Contains(raw, "+") {
			continue
		}
		read, _ := url.QueryUnescape(raw) // strictQuery has accepted it
		switch name {
		case "topic":
			return fmt.Sprintf("a + in a query is a space, so the topic is %q; write a space as %%20, and note that no topic has a +", read)
		case "header":
			return fmt.Sprintf("a + in a query is a space, so the header is %.64q; write a + as %%2B, and a space as %%20", read)
		}
	}
	return ""
}
