// Package packet encodes and decodes the packets of MQTT 3.1, 3.1.1 and 5, for both clients and servers. Section numbers
// refer to the MQTT 5 specification.
package packet

import (
	"fmt"
	"unicode"
	"unicode/utf8"
)

// Version is the protocol level of a connection.
type Version byte

// These are the supported protocol versions.
const (
	V31  Version = 3
	V311 Version = 4
	V5   Version = 5
)

func (v Version) String() string {
	switch v {
	case V31:
		return "3.1"
	case V311:
		return "3.1.1"
	}
	return "5"
}

// Type is the kind of a packet.
type Type byte

// These are the control packet types (section 2.1.2).
const (
	Connect Type = iota + 1
	Connack
	Publish
	Puback
	Pubrec
	Pubrel
	Pubcomp
	Subscribe
	Suback
	Unsubscribe
	Unsuback
	Pingreq
	Pingresp
	Disconnect
	Auth
)

// Reason is a reason code of MQTT 5. For earlier versions, Append writes the nearest return code.
type Reason byte

// These are the reason codes that this server sends or recognizes (section 2.4).
const (
	Success          Reason = 0x00
	NoSubscription   Reason = 0x11
	Unspecified      Reason = 0x80
	Malformed        Reason = 0x81
	ProtocolError    Reason = 0x82
	Unacceptable     Reason = 0x83 // "Implementation specific error"
	BadVersion       Reason = 0x84
	BadClientID      Reason = 0x85
	BadPassword      Reason = 0x86
	NotAuthorized    Reason = 0x87
	Unavailable      Reason = 0x88
	ShuttingDown     Reason = 0x8B
	BadAuthMethod    Reason = 0x8C
	KeepAliveTimeout Reason = 0x8D
	TakenOver        Reason = 0x8E
	BadFilter        Reason = 0x8F
	BadTopic         Reason = 0x90
	IDNotFound       Reason = 0x92
	BadAlias         Reason = 0x94
	TooLarge         Reason = 0x95
	QuotaExceeded    Reason = 0x97
	Administrative   Reason = 0x98
	BadPayloadFormat Reason = 0x99
)

// Failed reports whether a reason is an error.
func (r Reason) Failed() bool { return r >= Unspecified }

// Packet is any packet. Each type uses only some fields.
type Packet struct {
	Type       Type
	ID         uint16
	Reason     Reason
	Properties Properties

	// Only PUBLISH packets use these fields.
	Topic   string
	Payload []byte // Payload points into the buffer that was decoded.
	QoS     byte
	Retain  bool
	Dup     bool

	Login   *Login   // Login is set only in CONNECT.
	Present bool     // Present is the Session Present flag of CONNACK.
	Filters []Filter // Filters is set only in SUBSCRIBE and UNSUBSCRIBE.
	Reasons []Reason // Reasons is set only in SUBACK and UNSUBACK.
}

// Login holds the fields of a CONNECT packet, except its properties.
type Login struct {
	Version     Version
	ClientID    string
	Clean       bool
	Bridge      bool   // The client has set Mosquitto's bridge flag, which is used before MQTT 5.
	KeepAlive   uint16 // seconds
	HasUser     bool
	User        string
	HasPassword bool
	Password    string
	Will        *Packet // a PUBLISH without an ID; nil if there is none
}

// Filter is a topic filter with the options of its subscription.
type Filter struct {
	Text    string
	Options Options
}

// Options holds the subscription options of a topic filter (section 3.8.3.1).
type Options byte

// The bits of Options above the QoS.
const (
	NoLocal           Options = 1 << 2
	RetainAsPublished Options = 1 << 3
	RetainedIfNew     Options = 1 << 4
	RetainedNever     Options = 1 << 5
)

// QoS returns the maximum QoS that the subscriber requested.
func (o Options) QoS() byte { return byte(o & 3) }

// Error says why a packet cannot be accepted.
type Error struct {
	Reason Reason
	Text   string
}

func (e *Error) Error() string { return e.Text }

func tooLarge(size, limit int) *Error {
	return &Error{TooLarge, fmt.Sprintf("the packet has %d bytes, the limit is %d", size, limit)}
}

// ValidText reports whether text is allowed as a string in a packet. Section 1.5.4 lets a receiver close the connection on
// control characters and noncharacters, and Mosquitto's clients do so.
func ValidText(text string) bool {
	for i := range len(text) {
		if text[i] < ' ' || text[i] > '~' {
			return validUnicode(text[i:])
		}
	}
	return true
}

func validUnicode(text string) bool {
	for _, r := range text {
		if unicode.IsControl(r) || unicode.Is(unicode.Noncharacter_Code_Point, r) {
			return false
		}
	}
	return utf8.ValidString(text)
}
