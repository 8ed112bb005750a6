package packet

import (
	"encoding/binary"
	"fmt"
)

// MaxFilters limits the topic filters in one packet, because a decoded filter takes more memory than its bytes on the wire.
// A packet with more is refused.
const MaxFilters = 10_000

// Size returns the length of the packet that begins b, or 0 if b is too short to tell.
func Size(b []byte) (int, error) {
	length := 0
	for i := 1; i < len(b); i++ {
		length |= int(b[i]&0x7F) << (7 * (i - 1))
		if b[i] < 0x80 {
			return 1 + i + length, nil
		}
		if i == 4 {
			return 0, &Error{Malformed, "the length of the packet has more than four bytes"}
		}
	}
	return 0, nil
}

// Decode parses one whole packet into p. A CONNECT packet carries its own version, which is in p.Login even after an error.
func Decode(p *Packet, b []byte, v Version) error {
	d := decoder{rest: b, version: v}
	return d.packet(p)
}

func (d *decoder) packet(p *Packet) error {
	*p = Packet{}
	b := d.rest
	first := d.byte()
	if length := d.varint(); int(length) != len(d.rest) {
		d.fail(Malformed, "the packet does not match its declared length")
	}
	p.Type = Type(first >> 4)
	if len(b) > 1 && first == 0x16 && b[1] == 3 { // This is a TLS handshake record, and never a valid CONNECT.
		d.fail(Malformed, "the client speaks TLS, and this address does not: turn TLS off in the client, or give it an address with tls://")
	}
	d.flags(p, first&0x0F)
	d.body(p)
	if len(d.rest) > 0 {
		d.fail(Malformed, "the packet has extra bytes after its last field")
	}
	if d.err != nil {
		return d.err
	}
	return nil
}

// decoder reads the fields of one packet. After an error, every further field reads as zero.
type decoder struct {
	rest    []byte
	version Version
	err     *Error

	lenient bool   // see Reader.Lenient
	flaw    *Error // see Reader.Flaw
}

func (d *decoder) fail(reason Reason, text string) {
	if d.err == nil {
		d.err = &Error{reason, text}
	}
	d.rest = nil
}

func (d *decoder) flags(p *Packet, flags byte) {
	if p.Type == Publish {
		p.Retain = flags&1 != 0
		p.QoS = flags >> 1 & 3
		p.Dup = flags&8 != 0
		return
	}
	if d.version == V31 {
		flags &^= 8 // MQTT 3.1 sets the DUP flag on any retransmitted packet.
	}
	if flags != fixedFlags(p.Type) {
		d.fail(Malformed, "the packet has reserved flags")
	}
}

func fixedFlags(t Type) byte {
	if t == Pubrel || t == Subscribe || t == Unsubscribe {
		return 2
	}
	return 0
}

func (d *decoder) body(p *Packet) {
	switch p.Type {
	case Connect:
		d.connect(p)
	case Connack:
		p.Present = d.byte()&1 != 0
		p.Reason = Reason(d.byte())
		p.Properties = d.properties(p.Type)
	case Publish:
		d.publish(p)
	case Puback, Pubrec, Pubrel, Pubcomp:
		p.ID = d.id()
		d.outcome(p)
	case Subscribe, Unsubscribe:
		d.filters(p)
	case Suback, Unsuback:
		p.ID = d.id()
		p.Properties = d.properties(p.Type)
		for len(d.rest) > 0 {
			p.Reasons = append(p.Reasons, Reason(d.byte()))
		}
	case Pingreq, Pingresp:
	case Disconnect, Auth:
		d.outcome(p)
	default:
		d.fail(Malformed, "the packet has the reserved type 0")
	}
}

// outcome reads the optional reason code and properties at the end of a packet.
func (d *decoder) outcome(p *Packet) {
	if d.version == V5 && len(d.rest) > 0 {
		p.Reason = Reason(d.byte())
	}
	if len(d.rest) > 0 {
		p.Properties = d.properties(p.Type)
	}
}

// The flags of CONNECT (section 3.1.2.3).
const (
	flagReserved   = 1 << 0
	flagClean      = 1 << 1
	flagWill       = 1 << 2
	willQoSShift   = 3
	flagWillRetain = 1 << 5
	flagPassword   = 1 << 6
	flagUser       = 1 << 7
)

// levelBridge is the bit that Mosquitto sets in the protocol level of CONNECT when it connects as a bridge.
const levelBridge = 0x80

func protocolName(v Version) string {
	if v == V31 {
		return "MQIsdp"
	}
	return "MQTT"
}

func (d *decoder) connect(p *Packet) {
	name := d.text()
	level := d.byte()
	d.version = Version(level &^ levelBridge)
	if d.version < V31 || d.version > V5 || name != protocolName(d.version) {
		d.fail(BadVersion, fmt.Sprintf("the protocol %.16q of level %d is not served: use MQTT 3.1.1 or 5", name, level))
		return
	}
	flags := d.byte()
	l := &Login{Version: d.version, Clean: flags&flagClean != 0, HasUser: flags&flagUser != 0, HasPassword: flags&flagPassword != 0}
	l.Bridge = level&levelBridge != 0
	p.Login = l
	w := Packet{Type: Publish, QoS: flags >> willQoSShift & 3, Retain: flags&flagWillRetain != 0}
	strayWill := flags&flagWill == 0 && (w.QoS > 0 || w.Retain)
	strayPassword := l.HasPassword && !l.HasUser && l.Version != V5
	if flags&flagReserved != 0 || w.QoS == 3 || strayWill || strayPassword {
		d.fail(Malformed, "the flags of CONNECT contradict each other")
	}
	l.KeepAlive = d.uint16()
	p.Properties = d.properties(Connect)
	l.ClientID = d.text()
	if flags&flagWill != 0 {
		w.Properties = d.properties(will)
		w.Topic = d.text()
		w.Payload = []byte(d.binary())
		l.Will = &w
	}
	if l.HasUser {
		l.User = d.text()
	}
	if l.HasPassword {
		l.Password = d.binary()
	}
}

func (d *decoder) publish(p *Packet) {
	if p.QoS == 3 || p.QoS == 0 && p.Dup {
		d.fail(Malformed, "PUBLISH has QoS 3, or is a duplicate at QoS 0")
	}
	p.Topic = d.text()
	if p.QoS > 0 {
		p.ID = d.id()
	}
	p.Properties = d.properties(Publish)
	p.Payload = d.take(len(d.rest))
}

func (d *decoder) filters(p *Packet) {
	p.ID = d.id()
	p.Properties = d.properties(p.Type)
	if len(d.rest) == 0 {
		d.fail(ProtocolError, "the packet has no filter")
	}
	for len(d.rest) > 0 {
		f := Filter{Text: d.text()}
		if p.Type == Subscribe {
			f.Options = d.options()
		}
		p.Filters = append(p.Filters, f)
		if len(p.Filters) > MaxFilters {
			d.fail(QuotaExceeded, fmt.Sprintf("the packet has more than %d filters: use wildcards", MaxFilters))
		}
	}
}

func (d *decoder) options() Options {
	o := Options(d.byte())
	if o.QoS() == 3 || o >= RetainedIfNew|RetainedNever || d.version != V5 && o > 2 {
		d.fail(Malformed, "a subscription has reserved options")
	}
	return o
}

func (d *decoder) properties(in Type) (list Properties) {
	if d.version != V5 {
		return nil
	}
	inner := decoder{rest: d.take(int(d.varint())), lenient: d.lenient}
	var seen uint64
	for len(inner.rest) > 0 {
		p := inner.property(in)
		mayRepeat := p.ID == UserProperty || p.ID == SubscriptionID && in == Publish
		if seen&(1<<p.ID) != 0 && !mayRepeat {
			inner.fail(ProtocolError, fmt.Sprintf("the property %#x occurs twice", byte(p.ID)))
		}
		seen |= 1 << p.ID
		list = append(list, p)
		if len(list) > maxProperties {
			inner.fail(QuotaExceeded, fmt.Sprintf("the packet has more than %d properties", maxProperties))
		}
	}
	switch {
	case inner.err == nil:
	case d.lenient && in == Publish:
		d.flaw = inner.err
		return list[:len(list)-1] // Drop the last property, which caused the error.
	default:
		d.fail(inner.err.Reason, inner.err.Text)
	}
	return list
}

func (d *decoder) property(in Type) Property {
	p := Property{ID: PropertyID(d.byte())}
	rule := rules[p.ID]
	if rule.types&(1<<in) == 0 {
		d.fail(Malformed, fmt.Sprintf("the property %#x does not belong in this packet", byte(p.ID)))
	}
	switch rule.encoding {
	case asFlag:
		p.Number = uint32(d.byte())
	case asUint16:
		p.Number = uint32(d.uint16())
	case asUint32:
		p.Number = uint32(d.uint16()) << 16
		p.Number |= uint32(d.uint16())
	case asVarint:
		p.Number = d.varint()
	case asText:
		p.Text = d.text()
	case asBinary:
		p.Text = d.binary()
	case asPair:
		p.Key = d.text()
		p.Text = d.text()
	}
	if rule.positive && p.Number == 0 || rule.encoding == asFlag && p.Number > 1 {
		d.fail(ProtocolError, fmt.Sprintf("the property %#x cannot be %d", byte(p.ID), p.Number))
	}
	return p
}

func (d *decoder) take(n int) []byte {
	if n > len(d.rest) {
		d.fail(Malformed, "the packet ends within a field")
		return nil
	}
	field := d.rest[:n:n]
	d.rest = d.rest[n:]
	return field
}

func (d *decoder) byte() byte {
	if b := d.take(1); len(b) == 1 {
		return b[0]
	}
	return 0
}

func (d *decoder) uint16() uint16 {
	if b := d.take(2); len(b) == 2 {
		return binary.BigEndian.Uint16(b)
	}
	return 0
}

func (d *decoder) id() uint16 {
	id := d.uint16()
	if id == 0 {
		d.fail(ProtocolError, "the packet has the identifier 0")
	}
	return id
}

func (d *decoder) varint() (n uint32) {
	for shift := 0; shift < 28; shift += 7 {
		b := d.byte()
		n |= uint32(b&0x7F) << shift
		if b < 0x80 {
			return n
		}
	}
	d.fail(Malformed, "a number has more than four bytes")
	return 0
}

func (d *decoder) binary() string { return string(d.take(int(d.uint16()))) }

func (d *decoder) text() string {
	text := d.binary()
	if !d.lenient && !ValidText(text) {
		d.fail(Malformed, fmt.Sprintf("the text %.64q is not UTF-8, or has a control character or a noncharacter", text))
	}
	return text
}
