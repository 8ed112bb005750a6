package tracelabel

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// Variable turns on the titles and tags that have a part of the payload. Its value is true, false,
// or the URL of the only collector that may get them. With a URL, a user who points a copy of
// compose.yaml at another collector does not send payloads there by accident.
const Variable = "PEER_TRACE_PAYLOADS"

// Allowed reports whether the collector that the environment names for traces may get payloads.
// The warning says why a value of Variable has no effect. It quotes no URL, which may have a key.
func Allowed(getenv func(string) string) (on bool, warning string) {
	env := func(name string) string { return strings.TrimSpace(getenv(name)) }
	value := cmp.Or(env(Variable), "false")
	if on, err := strconv.ParseBool(value); err == nil {
		return on, ""
	}
	collector := cmp.Or(env("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"), env("OTEL_EXPORTER_OTLP_ENDPOINT"))
	if collector != "" && strings.TrimSuffix(value, "/") == strings.TrimSuffix(collector, "/") {
		return true, ""
	}
	const format = "spans have no payloads, because %s is not the URL to which traces go; " +
		"set it to that URL, true or false"
	return false, fmt.Sprintf(format, Variable)
}
