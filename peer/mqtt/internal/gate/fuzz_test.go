package gate

import (
	"net/url"
	"testing"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/mqtt/internal/convert"
)

// Any header crosses a bridge unchanged if it is escaped. No other property can change it, or hide a reported loss.
func FuzzUnpack(f *testing.F) {
	for _, key := range []string{
		"unit", convert.FromProperty, convert.TraceProperty, convert.CurrentProperty, convert.MissedProperty, convert.EscapedProperty,
	} {
		f.Add(key, "a=%zz \xff")
		f.Add(key, "18446744073709551615")
	}
	f.Fuzz(func(t *testing.T, key, text string) {
		p := &packet.Packet{Properties: packet.Properties{
			convert.UserProperty(convert.MissedProperty, "3"),
			convert.UserProperty(key, text),
			convert.UserProperty(convert.EscapedProperty, url.QueryEscape(key)+"="+url.QueryEscape(text)),
		}}
		if loss := unpack(p).loss; loss.Missed < 3 {
			t.Fatalf("a loss of 3 arrives as %+v", loss)
		}
		last := p.Properties[len(p.Properties)-1]
		if len(p.Properties) > 2 || last.Key != key || last.Text != text {
			t.Fatalf("the properties arrive as %+v", p.Properties)
		}
	})
}
