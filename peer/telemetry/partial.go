package telemetry

import (
	"context"

	collogs "go.opentelemetry.io/proto/otlp/collector/logs/v1"
	colmetrics "go.opentelemetry.io/proto/otlp/collector/metrics/v1"
	coltrace "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc"
)

// answer records the collector's response to an export. The SDK's exporters report a partial success as an error of an
// unexported type, so we read the number of rejected items directly from the response.
type answer struct {
	came     bool
	rejected int64
}

// answerKey is the context key for an *answer.
type answerKey struct{}

// noteAnswer is a gRPC interceptor that records the collector's response in the *answer that ctx carries.
func noteAnswer(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	err := invoke(ctx, method, request, reply, conn, options...)
	a, ok := ctx.Value(answerKey{}).(*answer)
	if err != nil || !ok {
		return err
	}
	a.came = true
	switch r := reply.(type) {
	case *coltrace.ExportTraceServiceResponse:
		a.rejected = r.GetPartialSuccess().GetRejectedSpans()
	case *collogs.ExportLogsServiceResponse:
		a.rejected = r.GetPartialSuccess().GetRejectedLogRecords()
	case *colmetrics.ExportMetricsServiceResponse:
		a.rejected = r.GetPartialSuccess().GetRejectedDataPoints()
	}
	return nil
}
