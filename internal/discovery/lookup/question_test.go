package lookup

import (
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/dns/dnsmessage"
)

func TestOnlyACurrentAddressOfTheHostIsAnAnswer(t *testing.T) {
	const flushesCache = 1 << 15 // Responders set this bit of the class in multicast answers.
	record := func(name string, ttl uint32, body dnsmessage.ResourceBody) dnsmessage.Resource {
		header := dnsmessage.ResourceHeader{
			Name: dnsmessage.MustNewName(name), Class: dnsmessage.ClassINET | flushesCache, TTL: ttl,
		}
		return dnsmessage.Resource{Header: header, Body: body}
	}
	pack := func(response bool, answers ...dnsmessage.Resource) []byte {
		message := dnsmessage.Message{Header: dnsmessage.Header{Response: response}, Answers: answers}
		packet, err := message.Pack()
		require.NoError(t, err)
		return packet
	}
	want := netip.MustParseAddr("10.9.0.1")
	wrong := &dnsmessage.AResource{A: [4]byte{10, 9, 0, 2}}
	current := record("Office.local.", 120, &dnsmessage.AResource{A: want.As4()})
	others := []dnsmessage.Resource{
		record("printer.local.", 120, wrong),
		record("office.local.", 0, wrong),
		record("office.local.", 120, &dnsmessage.AAAAResource{}),
	}
	q, err := newQuestion("office.local")
	require.NoError(t, err)

	answer := pack(true, append(others, current)...)
	got, ok := q.answerIn(answer)
	require.True(t, ok)
	require.Equal(t, want, got)

	for name, packet := range map[string][]byte{
		"its own query":               q.packet,
		"a query with a known answer": pack(false, current),
		"other records":               pack(true, others...),
		"a truncated answer":          answer[:len(answer)-1],
		"an empty packet":             nil,
	} {
		_, ok := q.answerIn(packet)
		require.False(t, ok, name)
	}
}
