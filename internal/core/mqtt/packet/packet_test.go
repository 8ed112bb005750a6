package packet

import (
	"bytes"
	"errors"
	"io"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"
)

var samples = []Packet{
	{Type: Connect, Properties: Properties{{ID: SessionExpiry, Number: 1 << 20}, {ID: ReceiveMaximum, Number: 3}}, Login: &Login{
		Version: V5, ClientID: "till", Clean: true, KeepAlive: 60, HasUser: true, User: "anna", HasPassword: true, Password: "\x00\xff",
		Will: &Packet{Type: Publish, Topic: "state", Payload: []byte("off"), QoS: 1, Retain: true, Properties: Properties{{ID: WillDelay, Number: 5}}},
	}},
	{Type: Connack, Present: true, Properties: Properties{{ID: SharedAvailable}}},
	{Type: Publish, Topic: "größe", QoS: 2, ID: 7, Dup: true, Payload: bytes.Repeat([]byte("x"), 200), Properties: Properties{
		{ID: UserProperty, Key: "a", Text: strings.Repeat("b", 130)}, {ID: SubscriptionID, Number: 300}, {ID: SubscriptionID, Number: 1},
	}},
	{Type: Puback, ID: 1, Reason: NotAuthorized},
	{Type: Pubrel, ID: 2},
	{Type: Subscribe, ID: 3, Filters: []Filter{{"a/#", 1 | NoLocal}, {"b", RetainedNever}}},
	{Type: Suback, ID: 3, Reasons: []Reason{1, BadFilter}},
	{Type: Unsubscribe, ID: 4, Filters: []Filter{{Text: "a/#"}}},
	{Type: Pingreq},
	{Type: Disconnect, Reason: TakenOver, Properties: Properties{{ID: ReasonString, Text: "moved"}}},
}

func TestPacketsComeBackAsTheyWereWrittenHoweverTheStreamIsCut(t *testing.T) {
	large := Packet{Type: Publish, Topic: "large", Payload: bytes.Repeat([]byte("y"), 3*busyBuffer)}
	want := append(append([]Packet{large}, samples...), large, samples[0])
	var stream []byte
	for i := range want {
		stream = Append(stream, &want[i], V5)
	}
	for _, from := range []io.Reader{bytes.NewReader(stream), iotest.OneByteReader(bytes.NewReader(stream))} {
		r := Reader{From: from, Version: V5, Limit: 1 << 20}
		for i := range want {
			var got Packet
			if err := r.Read(&got); err != nil || !reflect.DeepEqual(got, want[i]) {
				t.Fatalf("packet %d of type %d differs: %v", i, want[i].Type, err)
			}
		}
		if cap(r.buffer) > busyBuffer {
			t.Errorf("the reader keeps %d bytes after a large packet", cap(r.buffer))
		}
	}
}

func TestBadPacketsGetTheirReason(t *testing.T) {
	for _, test := range []struct {
		name, bytes string
		want        Reason
	}{
		{"type 0", "\x00\x00", Malformed},
		{"a length of five bytes", "\x30\xff\xff\xff\xff\x01", Malformed},
		{"too large", "\x30\xff\xff\x7f", TooLarge},
		{"reserved flags", "\xc1\x00", Malformed},
		{"trailing bytes", "\xc0\x01x", Malformed},
		{"QoS 3", "\x36\x06\x00\x01a\x00\x01\x00", Malformed},
		{"identifier 0", "\x32\x06\x00\x01a\x00\x00\x00", ProtocolError},
		{"NUL in a topic", "\x30\x04\x00\x01\x00\x00", Malformed},
		{"a noncharacter", "\x30\x06\x00\x03\xef\xbf\xbf\x00", Malformed},
		{"a string beyond the end", "\x30\x03\x00\x09a", Malformed},
		{"a property twice", "\x30\x08\x00\x01a\x04\x01\x01\x01\x01", ProtocolError},
		{"a property of CONNACK", "\x30\x06\x00\x01a\x02\x24\x01", Malformed},
		{"no filter", "\x82\x03\x00\x01\x00", ProtocolError},
		{"retain handling 3", "\x82\x07\x00\x01\x00\x00\x01a\x30", Malformed},
		{"level 6", "\x10\x07\x00\x04MQTT\x06", BadVersion},
		{"a will's QoS without a will", "\x10\x0c\x00\x04MQTT\x04\x08\x00\x00\x00\x00", Malformed},
	} {
		r := Reader{From: strings.NewReader(test.bytes), Version: V5, Limit: 1000}
		err := r.Read(new(Packet))
		if bad, ok := errors.AsType[*Error](err); !ok || bad.Reason != test.want {
			t.Errorf("%s: got %#v, want reason %#x", test.name, err, test.want)
		}
	}
}

func TestTheBufferDoesNotGrowByWhatAPacketClaims(t *testing.T) {
	r := Reader{From: strings.NewReader("\x30\xff\xff\xff\x01" + strings.Repeat("x", 600)), Limit: 1 << 28}
	if err := r.Read(new(Packet)); !errors.Is(err, io.EOF) || cap(r.buffer) > 2*smallBuffer {
		t.Errorf("the buffer has %d bytes after %v", cap(r.buffer), err)
	}
}

func FuzzDecode(f *testing.F) {
	for i := range samples {
		for _, v := range []Version{V31, V311, V5} {
			f.Add(Append(nil, &samples[i], v), byte(v-V31))
		}
	}
	f.Fuzz(func(t *testing.T, data []byte, level byte) {
		v := V31 + Version(level%3)
		r := Reader{From: bytes.NewReader(data), Version: v, Limit: 1 << 28}
		var first, second Packet
		err := r.Read(&first)
		if cap(r.buffer) > 2*len(data)+smallBuffer {
			t.Fatalf("%d bytes made a buffer of %d", len(data), cap(r.buffer))
		}
		if err != nil {
			return
		}
		if err := Decode(&second, Append(nil, &first, v), v); err != nil {
			t.Fatalf("%+v cannot be read again: %v", first, err)
		}
		losesReasons := v != V5 && (first.Type == Connack || first.Type == Suback || first.Type == Unsuback)
		if !losesReasons && !reflect.DeepEqual(first, second) {
			t.Fatalf("%+v became %+v", first, second)
		}
	})
}
