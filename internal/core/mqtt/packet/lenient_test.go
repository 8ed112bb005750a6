package packet

import (
	"bytes"
	"slices"
	"testing"
)

func TestALenientReaderAcceptsAnyContentOfAPublish(t *testing.T) {
	plain := Property{ID: UserProperty, Key: "a", Text: "b"}
	for name, test := range map[string]struct {
		topic      string
		properties Properties
		readable   int // how many of the properties
	}{
		"a tab in a property":    {"t", Properties{{ID: UserProperty, Key: "note", Text: "a\tb"}}, 1},
		"a topic that is binary": {"\x00\xff", nil, 0},
		"a repeated property":    {"t", Properties{{ID: ContentType, Text: "a"}, {ID: ContentType, Text: "b"}}, 1},
		"too many properties":    {"t", slices.Repeat(Properties{plain}, maxProperties+5), maxProperties},
	} {
		stream := Append(nil, &Packet{Type: Publish, QoS: 1, ID: 7, Topic: test.topic, Properties: test.properties, Payload: []byte("tea")}, V5)
		var p Packet
		if Decode(&p, stream, V5) == nil {
			t.Errorf("%s: a server accepts it", name)
		}
		r := Reader{From: bytes.NewReader(Append(stream, &Packet{Type: Pingresp}, V5)), Version: V5, Limit: 1 << 20, Lenient: true}
		err := r.Read(&p)
		if err != nil || p.ID != 7 || p.Topic != test.topic || string(p.Payload) != "tea" {
			t.Errorf("%s: got %+v: %v", name, p, err)
		}
		if !slices.Equal(p.Properties, test.properties[:test.readable]) || (r.Flaw != nil) != (test.readable < len(test.properties)) {
			t.Errorf("%s: it has %d properties, and the flaw %v", name, len(p.Properties), r.Flaw)
		}
		if err := r.Read(&p); err != nil || p.Type != Pingresp || r.Flaw != nil {
			t.Errorf("%s: the next packet is %+v: %v, %v", name, p, err, r.Flaw)
		}
	}
}
