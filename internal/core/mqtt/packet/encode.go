package packet

import (
	"encoding/binary"
	"slices"
)

// Append appends a packet. Its strings must be valid, and shorter than 64 KiB. Before MQTT 5, properties are left out.
func Append(b []byte, p *Packet, v Version) []byte { return appendPacket(b, p, v, 0) }

// AppendHead appends a PUBLISH up to its payload. The caller must send size bytes of payload next.
func AppendHead(b []byte, p *Packet, v Version, size int) []byte {
	head := *p
	head.Payload = nil
	return appendPacket(b, &head, v, size)
}

// appendPacket appends p, and adds following to the length that it declares.
func appendPacket(b []byte, p *Packet, v Version, following int) []byte {
	first := byte(p.Type)<<4 | fixedFlags(p.Type)
	if p.Type == Publish {
		first |= bit(p.Dup, 8) | p.QoS<<1 | bit(p.Retain, 1)
	}
	b = append(b, first, 0)
	start := len(b)
	b = appendBody(b, p, v)
	return putLength(b, start, len(b)-start+following)
}

// fillLength writes the length of b[start:] in place of the byte before it.
func fillLength(b []byte, start int) []byte { return putLength(b, start, len(b)-start) }

func putLength(b []byte, start, length int) []byte {
	if length < 0x80 {
		b[start-1] = byte(length)
		return b
	}
	var digits [binary.MaxVarintLen32]byte
	return slices.Replace(b, start-1, start, binary.AppendUvarint(digits[:0], uint64(length))...)
}

func bit(set bool, value byte) byte {
	if set {
		return value
	}
	return 0
}

func appendBody(b []byte, p *Packet, v Version) []byte {
	switch p.Type {
	case Connect:
		return appendConnect(b, p)
	case Connack:
		b = append(b, bit(p.Present && v != V31, 1), returnCode(p.Reason, v))
		return appendProperties(b, p.Properties, v)
	case Publish:
		b = appendString(b, p.Topic)
		if p.QoS > 0 {
			b = binary.BigEndian.AppendUint16(b, p.ID)
		}
		return append(appendProperties(b, p.Properties, v), p.Payload...)
	case Puback, Pubrec, Pubrel, Pubcomp:
		return appendOutcome(binary.BigEndian.AppendUint16(b, p.ID), p, v)
	case Subscribe, Unsubscribe, Suback, Unsuback:
		b = appendProperties(binary.BigEndian.AppendUint16(b, p.ID), p.Properties, v)
		return appendLists(b, p, v)
	case Disconnect, Auth:
		return appendOutcome(b, p, v)
	}
	return b
}

// returnCode converts r to the CONNACK code of version v (MQTT 3.1.1, section 3.2.2.3).
func returnCode(r Reason, v Version) byte {
	switch {
	case v == V5 || !r.Failed():
		return byte(r)
	case r == BadVersion:
		return 1
	case r == BadClientID:
		return 2
	case r == BadPassword:
		return 4
	case r == NotAuthorized:
		return 5
	}
	return 3
}

func appendOutcome(b []byte, p *Packet, v Version) []byte {
	if v != V5 || p.Reason == Success && len(p.Properties) == 0 {
		return b
	}
	return appendProperties(append(b, byte(p.Reason)), p.Properties, v)
}

func appendLists(b []byte, p *Packet, v Version) []byte {
	for _, f := range p.Filters {
		b = appendString(b, f.Text)
		if p.Type == Subscribe {
			b = append(b, byte(f.Options))
		}
	}
	for _, r := range p.Reasons {
		switch {
		case v == V5:
			b = append(b, byte(r))
		case p.Type == Suback:
			b = append(b, byte(min(r, Unspecified)))
		}
	}
	return b
}

func appendConnect(b []byte, p *Packet) []byte {
	l := p.Login
	flags := bit(l.Clean, flagClean) | bit(l.HasUser, flagUser) | bit(l.HasPassword, flagPassword)
	if l.Will != nil {
		flags |= flagWill | l.Will.QoS<<willQoSShift | bit(l.Will.Retain, flagWillRetain)
	}
	b = append(appendString(b, protocolName(l.Version)), byte(l.Version)|bit(l.Bridge, levelBridge), flags)
	b = binary.BigEndian.AppendUint16(b, l.KeepAlive)
	b = appendProperties(b, p.Properties, l.Version)
	b = appendString(b, l.ClientID)
	if l.Will != nil {
		b = appendProperties(b, l.Will.Properties, l.Version)
		b = appendString(b, l.Will.Topic)
		b = appendString(b, string(l.Will.Payload))
	}
	if l.HasUser {
		b = appendString(b, l.User)
	}
	if l.HasPassword {
		b = appendString(b, l.Password)
	}
	return b
}

func appendProperties(b []byte, list Properties, v Version) []byte {
	if v != V5 {
		return b
	}
	b = append(b, 0)
	start := len(b)
	for _, p := range list {
		b = append(b, byte(p.ID))
		switch rules[p.ID].encoding {
		case asFlag:
			b = append(b, byte(p.Number))
		case asUint16:
			b = binary.BigEndian.AppendUint16(b, uint16(p.Number))
		case asUint32:
			b = binary.BigEndian.AppendUint32(b, p.Number)
		case asVarint:
			b = binary.AppendUvarint(b, uint64(p.Number))
		case asText, asBinary:
			b = appendString(b, p.Text)
		case asPair:
			b = appendString(appendString(b, p.Key), p.Text)
		}
	}
	return fillLength(b, start)
}

func appendString(b []byte, text string) []byte {
	return append(binary.BigEndian.AppendUint16(b, uint16(len(text))), text...)
}
