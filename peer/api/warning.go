package api

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"hearsay/peer/internal/hint"
	"hearsay/peer/node"
)

const (
	// warningHeader carries a warning in an answer whose body has no place for one.
	warningHeader = "Hearsay-Warning"
	// logWarningEvery keeps a client that reconnects all the time from filling the log.
	logWarningEvery = time.Minute
)

// warnOfFilters warns of the first filter that is valid, and probably not what the client means. It returns the warning, if any.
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

// publishWarning says how a message that was published may differ from what was meant. Source names where its text came from.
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

// plusWarning says that a + in a topic or header has become a space. It is no error, since many libraries write a space so.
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
