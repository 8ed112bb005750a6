package lookup

import (
	"net/netip"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
)

// A question asks for the IPv4 address of one host.
type question struct {
	name   string // name ends with a dot.
	packet []byte
}

func newQuestion(host string) (question, error) {
	name, err := dnsmessage.NewName(strings.TrimSuffix(host, ".") + ".")
	if err != nil {
		return question{}, err
	}
	query := dnsmessage.Message{
		Questions: []dnsmessage.Question{{Name: name, Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET}},
	}
	packet, err := query.Pack()
	return question{name.String(), packet}, err
}

// answerIn returns the host's address, if the packet is a response that has it. The group also
// carries the queries of other machines, and the responses to those.
func (q question) answerIn(packet []byte) (netip.Addr, bool) {
	var parser dnsmessage.Parser
	header, err := parser.Start(packet)
	if err != nil || !header.Response || parser.SkipAllQuestions() != nil {
		return netip.Addr{}, false
	}
	for {
		record, err := parser.AnswerHeader()
		if err != nil {
			return netip.Addr{}, false
		}
		// A TTL of zero withdraws an address (RFC 6762, section 10.1).
		isAddress := record.Type == dnsmessage.TypeA && record.TTL > 0
		if isAddress && strings.EqualFold(record.Name.String(), q.name) {
			address, err := parser.AResource()
			return netip.AddrFrom4(address.A), err == nil
		}
		if parser.SkipAnswer() != nil {
			return netip.Addr{}, false
		}
	}
}
