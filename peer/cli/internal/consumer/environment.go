package consumer

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/internal/format/tracing"
)

const (
	// headerPrefix begins the name of each variable that holds a header.
	headerPrefix = "HEARSAY_HEADER_"
	// idVariable holds the message's ID. The reader also uses it to recognize a command's processes.
	idVariable = "HEARSAY_ID"
)

// environment returns the environment variables for a command. Every variable is set for every message, so that none is
// inherited from an outer `hearsay listen`.
func environment(inherited []string, m *api.Message, attempt int) []string {
	env := slices.DeleteFunc(inherited, func(v string) bool { return strings.HasPrefix(v, headerPrefix) })
	set := func(name, value string) { env = append(env, name+"="+value) } // if a name repeats, os/exec uses the last value
	flag := func(name string, on bool) {
		if on {
			set(name, "1")
		} else {
			set(name, "")
		}
	}
	set(idVariable, m.ID)
	set("HEARSAY_TOPIC", m.Topic)
	set("HEARSAY_KEY", m.Key)
	set("HEARSAY_VERSION", m.Version)
	set("HEARSAY_NAME", m.Name)
	set("HEARSAY_ORIGIN", m.Origin)
	set("HEARSAY_TIME", m.Time)
	set("HEARSAY_FROM_ID", m.From.ID)
	set("HEARSAY_FROM_NAME", m.From.Name)
	set("HEARSAY_FROM_KEY", m.From.Key)
	set("HEARSAY_FROM_TIME", "")
	if m.From.ID != "" {
		set("HEARSAY_FROM_TIME", m.From.Time.Format(time.RFC3339Nano))
	}
	set("HEARSAY_TRACE_ID", m.TraceID)
	set("HEARSAY_MISSED", strconv.FormatUint(m.Missed, 10))
	set("HEARSAY_ATTEMPT", strconv.Itoa(attempt))
	set("HEARSAY_TRANSIENT_MISSED", strconv.FormatUint(m.TransientMissed, 10))
	set("HEARSAY_TTL_MS", "")
	if m.TTLMS > 0 {
		set("HEARSAY_TTL_MS", strconv.FormatInt(m.TTLMS, 10))
	}
	flag("HEARSAY_TRANSIENT", m.Transient)
	flag("HEARSAY_GAP", m.Gap)
	flag("HEARSAY_LATE", m.Late)
	flag("HEARSAY_KEPT", m.Kept)
	flag("HEARSAY_CURRENT", m.Current)
	headers, _ := json.Marshal(m.Headers) // encoding strings cannot fail
	set("HEARSAY_HEADERS", string(headers))
	for _, h := range m.AllHeaders() {
		set(headerPrefix+strings.Map(variableRune, h.Key), h.Value)
	}
	return env
}

// inTrace adds the parent span and the publisher's trace state to env. It removes an inherited TRACESTATE, which belongs to
// another trace.
func inTrace(env []string, traceparent string, state tracing.State) []string {
	if state.Baggage != "" {
		env = append(env, "BAGGAGE="+state.Baggage)
	}
	if traceparent == "" {
		return env
	}
	env = slices.DeleteFunc(env, func(v string) bool { return strings.HasPrefix(v, "TRACESTATE=") })
	if state.Tracestate != "" {
		env = append(env, "TRACESTATE="+state.Tracestate)
	}
	return append(env, "TRACEPARENT="+traceparent)
}

// variableRune maps a character of a header's key to one that a variable's name may have.
func variableRune(r rune) rune {
	switch {
	case 'a' <= r && r <= 'z':
		return r - 'a' + 'A'
	case 'A' <= r && r <= 'Z', '0' <= r && r <= '9':
		return r
	}
	return '_'
}
