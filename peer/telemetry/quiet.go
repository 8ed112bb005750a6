package telemetry

import (
	"io"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"go.opentelemetry.io/otel"
	"google.golang.org/grpc/grpclog"

	"hearsay/internal/redact"
)

// Quiet sets what OpenTelemetry and gRPC have only once for the whole process: the first hands its
// errors to log, at most one a minute; the second says nothing. It is for main, before Start: a program
// that embeds a peer has its own mind about this. The errors of our own exporters do not come this way.
func Quiet(log *slog.Logger) {
	var mu sync.Mutex
	var said time.Time
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) {
		mu.Lock()
		defer mu.Unlock()
		if now := time.Now(); now.Sub(said) >= sayEvery {
			said = now
			hidden := redact.ReadOTLP(os.Getenv)
			hidden.AddKeyFiles(os.Getenv)
			log.Warn("telemetry", "err", hidden.Hide(err.Error()))
		}
	}))
	otel.SetLogger(logr.Discard())
	quietGRPC()
}

// quietGRPC does its work once, since gRPC reads its logger without a lock.
var quietGRPC = sync.OnceFunc(func() { grpclog.SetLoggerV2(grpclog.NewLoggerV2(io.Discard, io.Discard, io.Discard)) })
