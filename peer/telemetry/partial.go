package telemetry

import (
	"context"

	collogs "go.opentelemetry.io/proto/otlp/collector/logs/v1"
	colmetrics "go.opentelemetry.io/proto/otlp/collector/metrics/v1"
	coltrace "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc"
)

// answer is what the collector said to an export. The exporters turn a partial success into an error of a type that
// they do not export, so the number of rejected items is read from the reply itself.
type answer struct {
	came     bool
	rejected int64
}

// answerKey is the key of a context's *answer.
type answerKey struct{}

// noteAnswer is a gRPC interceptor that fills in the answer of its context.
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
