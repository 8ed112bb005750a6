package telemetry

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/otlptranslator"
	"go.opentelemetry.io/otel/attribute"
	otelprometheus "go.opentelemetry.io/otel/exporters/prometheus"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
)

// newScrape returns a reader of the metrics, and what serves them to Prometheus. Every series carries the peer's name.
func newScrape(p sdkmetric.Producer) (sdkmetric.Reader, http.Handler) {
	registry := prometheus.NewRegistry()
	reader, err := otelprometheus.New(
		otelprometheus.WithRegisterer(registry),
		otelprometheus.WithProducer(p),
		otelprometheus.WithTranslationStrategy(otlptranslator.UnderscoreEscapingWithSuffixes),
		otelprometheus.WithoutScopeInfo(),
		otelprometheus.WithResourceAsConstantLabels(attribute.NewAllowKeysFilter(semconv.ServiceInstanceIDKey)),
	)
	if err != nil {
		panic("the options above are wrong: " + err.Error())
	}
	return reader, withOpenMetrics(registry)
}

// Metrics serves GET /metrics.
func (t *Telemetry) Metrics() http.Handler {
	if t.scrape == nil {
		return http.NotFoundHandler() // OTEL_SDK_DISABLED
	}
	return t.scrape
}
