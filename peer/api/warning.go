package api

import (
	"fmt"
	"net/http"
	"net/url"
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

// publishWarning says how a published message may differ from what the client intended. source names the part of the request
// that held the text, such as "body".
func publishWarning(r *http.Request, post *node.Post, source string) string {
	var warnings []string
	if post.Keep && len(post.Text) == 0 {
		warnings = append(warnings, fmt.Sprintf("the %s was empty, which deletes the value of %q", source, post.Topic))
	}
	if plus := plusWarning(r); plus != "" {
		warnings = append(warnings, plus)
	}
	if err := post.CheckKey(); err != nil {
		warnings = append(warnings, err.Error())
	}
	return strings.Join(warnings, "; ")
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
