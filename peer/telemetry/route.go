package telemetry

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// The default ports of OTLP.
const (
	grpcPort = "4317"
	httpPort = "4318"
)

// A route describes how one signal (traces, metrics or logs) is sent to the collector.
type route struct {
	url  string // the endpoint; empty for gRPC if the exporter can read it from the environment
	http bool   // true for http/protobuf, false for gRPC
}

// otherExporters lists the exporters in the OpenTelemetry specification that a peer does not support. The console exporter
// would mix its output with the messages on standard output.
var otherExporters = []string{"console", "logging", "zipkin", "jaeger", "prometheus", "otlp/stdout"}

// readRoute reads from the environment whether a signal is enabled, and how to send it. The warning explains why a requested
// signal is disabled, or which unknown value was ignored. The OpenTelemetry specification requires a warning for unknown
// values.
func readRoute(env func(string) string, signal string) (r route, on bool, warning string) {
	lower := strings.ToLower(signal)
	off := func(format string, args ...any) (route, bool, string) {
		return route{}, false, lower + " are off: " + fmt.Sprintf(format, args...)
	}
	ownEndpoint := "OTEL_EXPORTER_OTLP_" + signal + "_ENDPOINT"
	endpointName, endpoint := first(env, ownEndpoint, "OTEL_EXPORTER_OTLP_ENDPOINT")
	exporterName, exporter := first(env, "OTEL_"+signal+"_EXPORTER")
	exporter = strings.ToLower(strings.ReplaceAll(exporter, " ", ""))
	asked := slices.Contains(strings.Split(exporter, ","), "otlp")
	var ignored []string
	switch {
	case exporter == "none", endpoint == "" && !asked:
		return route{}, false, ""
	case slices.Contains(otherExporters, exporter):
		return off("%s=%s is not supported; set it to otlp or none", exporterName, exporter)
	case exporter != "" && exporter != "otlp":
		ignored = append(ignored, fmt.Sprintf("%s=%s is treated as otlp; set it to otlp or none", exporterName, exporter))
	}

	protocolName, protocol := first(env, "OTEL_EXPORTER_OTLP_"+signal+"_PROTOCOL", "OTEL_EXPORTER_OTLP_PROTOCOL")
	protocol = strings.ToLower(protocol)
	switch protocol {
	case "", "grpc", "http/protobuf":
	case "http/json":
		return off("%s=%s is not supported; set it to http/protobuf, or to grpc with the port for that, usually 4317", protocolName, protocol)
	default:
		ignored = append(ignored, fmt.Sprintf("%s=%s is ignored; set it to grpc or http/protobuf", protocolName, protocol))
	}

	_, insecure := first(env, "OTEL_EXPORTER_OTLP_"+signal+"_INSECURE", "OTEL_EXPORTER_OTLP_INSECURE")
	address := endpoint
	switch {
	case endpoint == "" && protocol == "http/protobuf":
		address = "http://localhost:" + httpPort
	case endpoint == "":
		address = "http://localhost:" + grpcPort
	case !strings.Contains(endpoint, "://") && strings.EqualFold(insecure, "true"):
		address = "http://" + endpoint
	}
	// The SDK parses "collector:4317" as a scheme without a host, and then fails with a confusing error. So validate the URL
	// here.
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return off("%s=%s is not an address; write it as http://host:4317, or https:// for TLS", endpointName, endpoint)
	}
	r.http = protocol == "http/protobuf" || protocol != "grpc" && u.Port() == httpPort
	switch {
	case r.http && endpointName != ownEndpoint:
		r.url = u.JoinPath("v1", lower).String()
	case r.http, address != endpoint:
		r.url = address
	}
	return r, true, strings.Join(ignored, "; ")
}
