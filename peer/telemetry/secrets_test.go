package telemetry

import (
	"encoding/base64"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
)

const apiKey = "k7Qw2mZp9TnX4c"

// showsKey reports whether text has a piece of apiKey, in any case.
func showsKey(text string) bool {
	const secretRun = 6 // the length of the shortest piece that is hidden
	for i := 0; i+secretRun <= len(apiKey); i++ {
		if strings.Contains(strings.ToLower(text), strings.ToLower(apiKey[i:i+secretRun])) {
			return true
		}
	}
	return false
}

// echo refuses each request over either protocol, and repeats all that it was sent.
func echo(w http.ResponseWriter, r *http.Request) {
	user, password, _ := r.BasicAuth()
	r.Header.Del("User-Agent") // The reason must fit into maxReason.
	reason := fmt.Sprintf("unknown tenant: %s %s %s %q", r.URL, user, password, r.Header)
	if r.Header.Get("Content-Type") == protobufType {
		http.Error(w, reason, http.StatusUnauthorized)
		return
	}
	w.Header().Set("Content-Type", "application/grpc")
	w.Header().Set("Grpc-Status", "16")
	w.Header().Set("Grpc-Message", reason)
}

func TestNoErrorShowsAKey(t *testing.T) {
	host := strings.TrimPrefix(serve(t, serverKind{http2: true}, echo).URL, "http://")
	basic := base64.StdEncoding.EncodeToString([]byte("ann:" + apiKey))
	for _, test := range []struct{ variable, value, says string }{
		{"HEADERS", "x-api-key=KEY", "unknown tenant"},
		{"HEADERS", `x-api-key="KEY"`, "_HEADERS"},
		{"HEADERS", "Authorization=Bearer%20KEY", "_HEADERS"},
		{"HEADERS", "Authorization=Basic " + basic, "_HEADERS"},
		{"HEADERS", `"x-api-key=KEY"`, "entry 1 of OTEL_EXPORTER_OTLP_HEADERS"},
		{"HEADERS", `'x-api-key=KEY'`, "entry 1 of OTEL_EXPORTER_OTLP_HEADERS"},
		{"HEADERS", "tenant=shop,x-api-key: KEY", "entry 2 of OTEL_EXPORTER_OTLP_HEADERS"},
		{"HEADERS", "Authorization: Basic KEY==", "entry 1 of"},
		{"HEADERS", "KEY", "entry 1 of"},
		{"HEADERS", "KEY==", "_HEADERS"},
		{"HEADERS", "KEY=x-api-key", "_HEADERS"},
		{"HEADERS", "x-api-key=KEY%", "entry 1 of"},
		{"HEADERS", "x-api-key=KEY\nb=c", "entry 1 of"},
		{"LOGS_HEADERS", "x-api-key: KEY", "entry 1 of OTEL_EXPORTER_OTLP_LOGS_HEADERS"},
		{"METRICS_HEADERS", "x-api-key=KEY", "OTEL_EXPORTER_OTLP_METRICS_HEADERS"},
		{"ENDPOINT", "http://ann:KEY@HOST", "unknown tenant"},
		{"ENDPOINT", "http://KEY@HOST", "unknown tenant"},
		{"ENDPOINT", "http://HOST?token=KEY", "unknown tenant"},
		{"ENDPOINT", "http://HOST/in/KEY", "unknown tenant"},
		{"ENDPOINT", " http://ann:KEY@HOST\n", "unknown tenant"},
		{"ENDPOINT", "http://ann:KEY/x@HOST", "_ENDPOINT is not an address"},
		{"ENDPOINT", "ann:KEY@HOST", "_ENDPOINT is not an address"},
		{"ENDPOINT", `"http://HOST/KEY"`, "_ENDPOINT is not an address"},
		{"LOGS_ENDPOINT", "http://HOST/KEY%", "_LOGS_ENDPOINT is not an address"},
		{"LOGS_PROTOCOL", "grpc OTEL_EXPORTER_OTLP_HEADERS=a=KEY", "_LOGS_PROTOCOL is ignored"},
		{"TIMEOUT", "500 OTEL_EXPORTER_OTLP_HEADERS=a=KEY", "unknown tenant"},
		{"COMPRESSION", "gzip OTEL_EXPORTER_OTLP_HEADERS=a=KEY", "unknown tenant"},
		{"CERTIFICATE", "ca.pem OTEL_EXPORTER_OTLP_HEADERS=a=KEY", "_CERTIFICATE cannot be read"},
		{"CLIENT_KEY", "-----BEGIN PRIVATE KEY-----\nKEY\n", "_CLIENT_KEY cannot be read"},
	} {
		for _, protocol := range []string{"grpc", "http/protobuf", ""} {
			t.Run(test.variable+" "+protocol, func(t *testing.T) {
				t.Setenv(otlpPrefix+"ENDPOINT", "http://"+host)
				t.Setenv(otlpPrefix+"PROTOCOL", protocol)
				if test.variable == "CLIENT_KEY" {
					t.Setenv(otlpPrefix+"CLIENT_CERTIFICATE", "README.md") // any file that can be read
				}
				t.Setenv(otlpPrefix+test.variable, strings.NewReplacer("KEY", apiKey, "HOST", host).Replace(test.value))
				var shown logBuffer
				// The program has a logger and an error handler of its own, which hide nothing.
				own := slog.New(slog.NewTextHandler(&shown, nil))
				otel.SetLogger(logr.FromSlogHandler(own.Handler()))
				otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) { own.Error(err.Error()) }))
				defer Quiet(slog.New(slog.DiscardHandler))
				environment := slices.Sorted(slices.Values(os.Environ()))
				checks, warnings := Check(t.Context())
				if !slices.Equal(environment, slices.Sorted(slices.Values(os.Environ()))) {
					t.Error("the environment has changed")
				}
				text := fmt.Sprint(&shown, warnings, checks)
				for _, check := range checks {
					text += remedyOf(check.Err)
				}
				if showsKey(text) || strings.Contains(text, basic) || !strings.Contains(text, test.says) {
					t.Errorf("%q: want no key, and %q, in: %s", test.value, test.says, text)
				}
			})
		}
	}
}

func TestStartLeavesTheProgramItsLogger(t *testing.T) {
	var shown logBuffer
	otel.SetLogger(logr.FromSlogHandler(slog.NewTextHandler(&shown, nil)))
	defer Quiet(slog.New(slog.DiscardHandler))
	t.Setenv(otlpPrefix+"HEADERS", "x-api-key: "+apiKey)
	tel, log := begin(t, serve(t, serverKind{http2: true}, echo).URL)
	if err := tel.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
	if text := shown.String() + log.String(); showsKey(text) {
		t.Errorf("the key is in: %s", text)
	}
	otlptracegrpc.NewClient() // The program's own exporter complains of the same variable.
	if !strings.Contains(shown.String(), "parse headers") {
		t.Errorf("the program's logger has only: %s", &shown)
	}
}

func TestTheLogShowsNoKeyThatABackendRepeats(t *testing.T) {
	t.Setenv("OTEL_EXPORTER_OTLP_HEADERS", "x-api-key="+apiKey)
	tel, log := begin(t, serve(t, serverKind{http2: true}, echo).URL)
	tel.Broadcast(hop)
	slog.New(tel.LogHandler(slog.LevelInfo)).Info("a line")
	if err := tel.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
	if text := log.String(); showsKey(text) || strings.Count(text, "OTEL_EXPORTER_OTLP_HEADERS") < 2 {
		t.Errorf("want no key, and the variable for traces and logs, in:\n%s", text)
	}
}

func TestAPasswordThatLooksLikeAHostIsHidden(t *testing.T) {
	env := map[string]string{otlpPrefix + "ENDPOINT": "https://" + apiKey + "/x@otlp.example"}
	b, _ := readBackend(func(name string) string { return env[name] }, "TRACES")
	if text := b.origin() + b.secrets.Hide("lookup "+apiKey+": no such host"); showsKey(text) {
		t.Error(text)
	}
}

func TestValidHeadersAreSentBesideAnInvalidOne(t *testing.T) {
	env := map[string]string{otlpPrefix + "HEADERS": "a=b", otlpPrefix + "LOGS_HEADERS": " tenant = shop ,oops,key=x%2Cy==,"}
	headers, _ := readHeaders(func(name string) string { return env[name] }, "LOGS")
	if want := map[string]string{"tenant": "shop", "key": "x,y=="}; !maps.Equal(headers, want) {
		t.Errorf("the headers are %q, want %q", headers, want)
	}
}
