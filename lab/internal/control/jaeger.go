package control

import "strings"

// TraceURL returns the URL of a trace in the Jaeger UI at page. It returns "" if page or trace is empty.
func TraceURL(page, trace string) string {
	if page == "" || trace == "" {
		return ""
	}
	return strings.TrimSuffix(page, "/") + "/trace/" + trace
}
