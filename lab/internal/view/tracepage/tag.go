package tracepage

import (
	"encoding/hex"
	"encoding/json"
	"strconv"
	"strings"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
)

// tag is an attribute as Jaeger's page reads it. The page shows a number as it shows text, so numbers are sent as text:
// JavaScript would round a large integer, and JSON has no NaN.
type tag struct {
	Key   string          `json:"key"`
	Type  string          `json:"type"`
	Value json.RawMessage `json:"value"`
}

// text returns the value as a user types it into a search.
func (t tag) text() (text string) {
	if json.Unmarshal(t.Value, &text) != nil {
		return string(t.Value) // It is a boolean.
	}
	return text
}

func tagsOf(attributes []*commonpb.KeyValue) []tag {
	tags := []tag{}
	for _, kv := range attributes {
		tags = append(tags, tagOf(kv))
	}
	return tags
}

func tagOf(kv *commonpb.KeyValue) tag {
	if v, ok := kv.Value.GetValue().(*commonpb.AnyValue_BoolValue); ok {
		return boolTag(kv.Key, v.BoolValue)
	}
	return textTag(kv.Key, textOf(kv.Value))
}

func textTag(key, value string) tag {
	quoted, _ := json.Marshal(value) // a string can always be encoded
	return tag{key, "string", quoted}
}

func boolTag(key string, value bool) tag {
	return tag{key, "bool", strconv.AppendBool(nil, value)}
}

func textOf(value *commonpb.AnyValue) string {
	var items []string
	switch v := value.GetValue().(type) {
	case *commonpb.AnyValue_BoolValue:
		return strconv.FormatBool(v.BoolValue)
	case *commonpb.AnyValue_IntValue:
		return strconv.FormatInt(v.IntValue, 10)
	case *commonpb.AnyValue_DoubleValue:
		return strconv.FormatFloat(v.DoubleValue, 'f', -1, 64)
	case *commonpb.AnyValue_BytesValue:
		return hex.EncodeToString(v.BytesValue)
	case *commonpb.AnyValue_ArrayValue:
		for _, item := range v.ArrayValue.GetValues() {
			items = append(items, textOf(item))
		}
		return "[" + strings.Join(items, ", ") + "]"
	case *commonpb.AnyValue_KvlistValue:
		for _, kv := range v.KvlistValue.GetValues() {
			items = append(items, kv.Key+": "+textOf(kv.Value))
		}
		return "{" + strings.Join(items, ", ") + "}"
	}
	return value.GetStringValue()
}
