// Checkout publishes one order within a span of its own. It uses OpenTelemetry and the peer's HTTP API, and no package of hearsay.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/baggage"
	"go.opentelemetry.io/otel/propagation"

	"hearsay/docs/examples/traced/internal/setup"
)

func main() {
	if err := run(context.Background()); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	provider, err := setup.Tracing(ctx, "checkout")
	if err != nil {
		return err
	}
	shop, err := baggage.Parse("shop=harbor")
	if err != nil {
		return err
	}
	inSpan, span := provider.Tracer("checkout").Start(baggage.ContextWithBaggage(ctx, shop), "place order")
	err = publish(inSpan, "parcels/18", "two mugs")
	span.End()
	if err := errors.Join(err, provider.Shutdown(ctx)); err != nil {
		return err
	}
	fmt.Printf("http://127.0.0.1:16686/trace/%s\n", span.SpanContext().TraceID())
	return nil
}

func publish(ctx context.Context, topic, text string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, os.Getenv("PEER_URL")+"/publish?topic="+topic, strings.NewReader(text))
	if err != nil {
		return err
	}
	// An instrumented HTTP client does this for every request.
	otel.GetTextMapPropagator().Inject(ctx, propagation.HeaderCarrier(request.Header))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		why, _ := io.ReadAll(response.Body) // the status says enough without it
		return fmt.Errorf("publish: %s: %s", response.Status, why)
	}
	return nil
}
