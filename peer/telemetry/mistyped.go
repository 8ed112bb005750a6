package telemetry

import (
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// The SDK's exporters read their variables themselves, and print a value that they reject through
// OpenTelemetry's global logger and error handler. Those belong to the program, and a logger that
// was replaced cannot be restored. So such variables are taken out of the environment while the
// exporters are made. The SDK would not use them, and readBackend reports them without their values.

// sdkAccepts says for each setting whether the SDK reads a value without an error. The settings
// that hold no secret are here too, because a missing line break can put one into their values.
var sdkAccepts = map[string]func(value string) bool{
	"HEADERS":            areHeaders,
	"ENDPOINT":           isURL,
	"CERTIFICATE":        isReadable,
	"CLIENT_CERTIFICATE": isReadable,
	"CLIENT_KEY":         isReadable,
	"TIMEOUT":            isNumber,
	"COMPRESSION":        isOneOf("gzip", "none"),
	"INSECURE":           isOneOf("true", "false"),
}

// hiding is held while variables are hidden, so that a second Start does not miss them.
var hiding sync.RWMutex

// readEnv is os.Getenv, but waits while variables are hidden.
func readEnv(name string) string {
	hiding.RLock()
	defer hiding.RUnlock()
	return os.Getenv(name)
}

// hideMistyped unsets the exporters' variables that the SDK would print, until restore is called.
func hideMistyped() (restore func()) {
	hiding.Lock()
	hidden := map[string]string{}
	for _, signal := range []string{"", "TRACES_", "METRICS_", "LOGS_"} {
		for setting, accepts := range sdkAccepts {
			name := otlpPrefix + signal + setting
			if value := os.Getenv(name); value != "" && !accepts(strings.TrimSpace(value)) {
				hidden[name] = value
				_ = os.Unsetenv(name) // It fails only for an invalid name.
			}
		}
	}
	return func() {
		defer hiding.Unlock()
		for name, value := range hidden {
			_ = os.Setenv(name, value) // The environment has had this name and value before.
		}
	}
}

func areHeaders(list string) bool {
	return !slices.ContainsFunc(strings.Split(list, ","), func(entry string) bool {
		_, _, flaw := parseHeader(entry)
		return flaw != ""
	})
}

func isURL(text string) bool {
	_, err := url.Parse(text)
	return err == nil
}

func isReadable(path string) bool {
	_, err := pemFile{path: path}.read()
	return err == nil
}

func isNumber(text string) bool {
	_, err := strconv.Atoi(text)
	return err == nil
}

func isOneOf(words ...string) func(string) bool {
	return func(text string) bool { return slices.Contains(words, strings.ToLower(text)) }
}
