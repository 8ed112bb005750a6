package otlp

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"fmt"
	"io"
	"slices"

	"go.opentelemetry.io/collector/pdata/ptrace"
	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/otlp/resource/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
)

func ParseTraceID(s string) (id TraceID, err error) {
	if n, err := hex.Decode(id[:], []byte(s[:min(len(s), 2*len(id))])); err != nil || n != len(id) || len(s) != 2*len(id) || id == (TraceID{}) {
		return id, fmt.Errorf("%q is not a trace id, which has 32 hex digits, not all zero", s)
	}
	return id, nil
}

// String is the id in hexadecimal digits, or nothing if there is none.
func (t TraceID) String() string {
	if t == (TraceID{}) {
		return ""
	}
	return hex.EncodeToString(t[:])
}

type Resource struct {
	Service  string // service.name: peer, or lab
	Instance string // service.instance.id: peer-3-9f2c
	PeerID   string // hearsay.id; empty if it is no peer

	host string // host.id
}

const (
	attrHost = "host.id"
	// labHost is the host of all spans that are made in the lab's own process.
	labHost = "lab"
)

// onLabHost gives spans the lab's host, unless they name one. Jaeger warns of clock skew if a span without a host ends after its
// parent, as each hop of a message does.
func onLabHost(rs *tracepb.ResourceSpans) *tracepb.ResourceSpans {
	if readResource(rs.Resource).host != "" {
		return rs
	}
	attributes := append(slices.Clip(rs.Resource.GetAttributes()), String(attrHost, labHost))
	return &tracepb.ResourceSpans{Resource: &resourcepb.Resource{Attributes: attributes}, ScopeSpans: rs.ScopeSpans, SchemaUrl: rs.SchemaUrl}
}

func readResource(r *resourcepb.Resource) *Resource {
	out := &Resource{}
	for _, kv := range r.GetAttributes() {
		switch kv.Key {
		case "service.name":
			out.Service = kv.Value.GetStringValue()
		case "service.instance.id":
			out.Instance = kv.Value.GetStringValue()
		case "hearsay.id":
			out.PeerID = kv.Value.GetStringValue()
		case attrHost:
			out.host = kv.Value.GetStringValue()
		}
	}
	return out
}

func (r *Resource) proto() *resourcepb.Resource {
	out := &resourcepb.Resource{Attributes: []*commonpb.KeyValue{String("service.name", r.Service)}}
	if r.Instance != "" {
		out.Attributes = append(out.Attributes, String("service.instance.id", r.Instance))
	}
	if r.PeerID != "" {
		out.Attributes = append(out.Attributes, String("hearsay.id", r.PeerID))
	}
	if r.host != "" {
		out.Attributes = append(out.Attributes, String(attrHost, r.host))
	}
	return out
}

func String(key, value string) *commonpb.KeyValue {
	return &commonpb.KeyValue{Key: key, Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_StringValue{StringValue: value}}}
}

// ReadJSON reads what WriteJSON has written.
func ReadJSON(from io.Reader) ([]*tracepb.ResourceSpans, error) {
	text, err := io.ReadAll(from)
	if err != nil {
		return nil, err
	}
	encoded, err := jsonToProtobuf(text)
	if err != nil {
		return nil, err
	}
	var traces tracepb.TracesData
	err = proto.Unmarshal(encoded, &traces)
	return traces.ResourceSpans, err
}

// Around the peers' spans, in OTLP's JSON.
const (
	jsonHead = `{"resourceSpans":[`
	jsonTail = `]}`
)

// WriteJSON writes spans as one line of OTLP's JSON, which Jaeger's page and the collector read. It writes one peer's after
// another's: all at once, they would take ten times their room.
func WriteJSON(to io.Writer, all []*tracepb.ResourceSpans) error {
	w := bufio.NewWriter(to)
	w.WriteString(jsonHead)
	for i, rs := range all {
		b, err := resourceJSON(rs)
		if err != nil {
			return err
		}
		if i > 0 {
			w.WriteByte(',')
		}
		w.Write(b)
	}
	w.WriteString(jsonTail + "\n")
	return w.Flush()
}

// resourceJSON returns one element of the list that WriteJSON writes.
func resourceJSON(rs *tracepb.ResourceSpans) ([]byte, error) {
	b, err := proto.Marshal(&tracepb.TracesData{ResourceSpans: []*tracepb.ResourceSpans{rs}})
	if err != nil {
		return nil, err
	}
	// pdata knows how OTLP differs from protobuf's own JSON: ids are hexadecimal, and enumerations numbers.
	traces, err := new(ptrace.ProtoUnmarshaler).UnmarshalTraces(b)
	if err != nil {
		return nil, err
	}
	b, err = new(ptrace.JSONMarshaler).MarshalTraces(traces)
	b = bytes.TrimPrefix(bytes.TrimSpace(b), []byte(jsonHead))
	return bytes.TrimSuffix(b, []byte(jsonTail)), err
}
