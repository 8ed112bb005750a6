// Package setup has the usual start of a program that uses OpenTelemetry. Nothing in it is particular to hearsay.
package setup

import (
	"context"
	"crypto/rand"
	"fmt"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"google.golang.org/grpc"
)

// Tracing sends the spans of a service to OTEL_EXPORTER_OTLP_ENDPOINT, and propagates W3C trace context and baggage.
func Tracing(ctx context.Context, service string) (*sdktrace.TracerProvider, error) {
	// Otherwise gRPC first waits for a TXT record, which a name server behind a VPN may never send.
	skipTXT := otlptracegrpc.WithDialOption(grpc.WithDisableServiceConfig())
	exporter, err := otlptracegrpc.New(ctx, skipTXT)
	if err != nil {
		return nil, fmt.Errorf("make the exporter: %w", err)
	}
	otel.SetTextMapPropagator(propagation.NewCompositeTextMapPropagator(propagation.TraceContext{}, propagation.Baggage{}))
	who := resource.NewSchemaless(attribute.String("service.name", service), attribute.String("service.instance.id", rand.Text()))
	return sdktrace.NewTracerProvider(sdktrace.WithBatcher(exporter), sdktrace.WithResource(who)), nil
}
