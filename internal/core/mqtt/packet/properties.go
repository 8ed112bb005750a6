package packet

// PropertyID names a property.
type PropertyID byte

// These are the property identifiers (section 2.2.2.2).
const (
	PayloadFormat      PropertyID = 0x01
	MessageExpiry      PropertyID = 0x02
	ContentType        PropertyID = 0x03
	ResponseTopic      PropertyID = 0x08
	CorrelationData    PropertyID = 0x09
	SubscriptionID     PropertyID = 0x0B
	SessionExpiry      PropertyID = 0x11
	AssignedClientID   PropertyID = 0x12
	ServerKeepAlive    PropertyID = 0x13
	AuthMethod         PropertyID = 0x15
	AuthData           PropertyID = 0x16
	RequestProblemInfo PropertyID = 0x17
	WillDelay          PropertyID = 0x18
	RequestResponse    PropertyID = 0x19
	ResponseInfo       PropertyID = 0x1A
	ServerReference    PropertyID = 0x1C
	ReasonString       PropertyID = 0x1F
	ReceiveMaximum     PropertyID = 0x21
	TopicAliasMaximum  PropertyID = 0x22
	TopicAlias         PropertyID = 0x23
	MaximumQoS         PropertyID = 0x24
	RetainAvailable    PropertyID = 0x25
	UserProperty       PropertyID = 0x26
	MaximumPacketSize  PropertyID = 0x27
	WildcardsAvailable PropertyID = 0x28
	IDsAvailable       PropertyID = 0x29
	SharedAvailable    PropertyID = 0x2A
)

// maxProperties limits the properties in one packet, because a decoded property takes more memory than its bytes on the
// wire. The limit is far above the number of headers that a message can have. A packet with more is refused.
const maxProperties = 1024

// Property is an MQTT 5 property. Its ID decides whether Number or Text holds the value. A user property also has a Key.
type Property struct {
	ID     PropertyID
	Number uint32
	Key    string
	Text   string
}

// Properties lists the properties of a packet, in their order on the wire.
type Properties []Property

// Find returns the first property with an ID, and whether there is one.
func (list Properties) Find(id PropertyID) (Property, bool) {
	for _, p := range list {
		if p.ID == id {
			return p, true
		}
	}
	return Property{}, false
}

// Number returns the value of the numeric property id. The parameter named otherwise is the default for a missing property.
func (list Properties) Number(id PropertyID, otherwise uint32) uint32 {
	if p, found := list.Find(id); found {
		return p.Number
	}
	return otherwise
}

// encoding is how a property's value is written.
type encoding byte

const (
	asFlag encoding = iota + 1 // a byte that is 0 or 1
	asUint16
	asUint32
	asVarint
	asText
	asBinary
	asPair
)

// will is a pseudo packet type for the will properties in a CONNECT packet.
const will Type = 0

const (
	inMessage = 1<<Publish | 1<<will
	inOpening = 1<<Connect | 1<<Connack
	inAnswers = 1<<Connack | 1<<Puback | 1<<Pubrec | 1<<Pubrel | 1<<Pubcomp | 1<<Suback | 1<<Unsuback | 1<<Disconnect | 1<<Auth
)

// rule says how a property is encoded, and which packet types may contain it.
type rule struct {
	encoding encoding
	types    uint16 // a bit for each Type
	positive bool   // 0 is a protocol error
}

var rules = [256]rule{
	PayloadFormat:      {asFlag, inMessage, false},
	MessageExpiry:      {asUint32, inMessage, false},
	ContentType:        {asText, inMessage, false},
	ResponseTopic:      {asText, inMessage, false},
	CorrelationData:    {asBinary, inMessage, false},
	SubscriptionID:     {asVarint, 1<<Publish | 1<<Subscribe, true},
	SessionExpiry:      {asUint32, inOpening | 1<<Disconnect, false},
	AssignedClientID:   {asText, 1 << Connack, false},
	ServerKeepAlive:    {asUint16, 1 << Connack, false},
	AuthMethod:         {asText, inOpening | 1<<Auth, false},
	AuthData:           {asBinary, inOpening | 1<<Auth, false},
	RequestProblemInfo: {asFlag, 1 << Connect, false},
	WillDelay:          {asUint32, 1 << will, false},
	RequestResponse:    {asFlag, 1 << Connect, false},
	ResponseInfo:       {asText, 1 << Connack, false},
	ServerReference:    {asText, 1<<Connack | 1<<Disconnect, false},
	ReasonString:       {asText, inAnswers, false},
	ReceiveMaximum:     {asUint16, inOpening, true},
	TopicAliasMaximum:  {asUint16, inOpening, false},
	TopicAlias:         {asUint16, 1 << Publish, false},
	MaximumQoS:         {asFlag, 1 << Connack, false},
	RetainAvailable:    {asFlag, 1 << Connack, false},
	UserProperty:       {asPair, 0xFFFF, false},
	MaximumPacketSize:  {asUint32, inOpening, true},
	WildcardsAvailable: {asFlag, 1 << Connack, false},
	IDsAvailable:       {asFlag, 1 << Connack, false},
	SharedAvailable:    {asFlag, 1 << Connack, false},
}
