// Package jaeger makes addresses of Jaeger's page.
package jaeger

import "strings"

// TraceURL returns where the Jaeger at page shows a trace. It is empty without a page or a trace.
func TraceURL(page, trace string) string {
	if page == "" || trace == "" {
		return ""
	}
	return strings.TrimSuffix(page, "/") + "/trace/" + trace
}
