package otlp

import (
	"errors"
	"fmt"
	"mime"
	"net/http"
	"strings"

	"go.opentelemetry.io/collector/pdata/ptrace"
	coltrace "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

// These are the two encodings of OTLP over HTTP. A response uses the same encoding as its request.
const (
	typeProtobuf = "application/x-protobuf"
	typeJSON     = "application/json"
)

func contentType(q *http.Request) string {
	kind, _, _ := mime.ParseMediaType(q.Header.Get("Content-Type"))
	return kind
}

// post handles the requests to /v1/traces.
func (r *Receiver) post(w http.ResponseWriter, q *http.Request) {
	if q.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		refuse(w, q, http.StatusMethodNotAllowed, codes.Unimplemented, "send spans with POST")
		return
	}
	kind := contentType(q)
	if kind != typeProtobuf && kind != typeJSON {
		refuse(w, q, http.StatusUnsupportedMediaType, codes.InvalidArgument, "send spans as "+typeProtobuf+" or "+typeJSON)
		return
	}
	req, err := readRequest(q, kind)
	switch {
	case errors.Is(err, errLarge):
		refuse(w, q, http.StatusRequestEntityTooLarge, codes.ResourceExhausted, err.Error())
	case err != nil:
		refuse(w, q, http.StatusBadRequest, codes.InvalidArgument, err.Error())
	default:
		result, _ := r.Export(q.Context(), req)
		reply(w, q, http.StatusOK, result)
	}
}

func notFound(w http.ResponseWriter, q *http.Request) {
	refuse(w, q, http.StatusNotFound, codes.Unimplemented, "the lab takes only traces, at /v1/traces")
}

func readRequest(q *http.Request, kind string) (*coltrace.ExportTraceServiceRequest, error) {
	data, err := readBody(q)
	if err == nil && kind == typeJSON {
		data, err = jsonToProtobuf(data)
	}
	if err != nil {
		return nil, err
	}
	req := &coltrace.ExportTraceServiceRequest{}
	return req, proto.Unmarshal(data, req)
}

// jsonToProtobuf converts OTLP JSON to protobuf. It uses pdata, because protojson would decode OTLP's hexadecimal IDs as
// base64.
func jsonToProtobuf(data []byte) ([]byte, error) {
	traces, err := new(ptrace.JSONUnmarshaler).UnmarshalTraces(data)
	if err != nil {
		return nil, fmt.Errorf("this is not OTLP's JSON: %w", err)
	}
	return new(ptrace.ProtoMarshaler).MarshalTraces(traces)
}

// refuse responds with a Status message, as OTLP requires for every error.
func refuse(w http.ResponseWriter, q *http.Request, httpCode int, code codes.Code, why string) {
	// The reason may quote the request, and protobuf encodes only valid UTF-8.
	reply(w, q, httpCode, status.New(code, strings.ToValidUTF8(why, "?")).Proto())
}

func reply(w http.ResponseWriter, q *http.Request, httpCode int, message proto.Message) {
	kind, marshal := typeProtobuf, proto.Marshal
	if contentType(q) == typeJSON {
		kind, marshal = typeJSON, protojson.Marshal
	}
	data, err := marshal(message)
	if err != nil {
		panic("an answer cannot be encoded: " + err.Error())
	}
	w.Header().Set("Content-Type", kind)
	w.WriteHeader(httpCode)
	_, _ = w.Write(data) // an error means that the client has disconnected
}
