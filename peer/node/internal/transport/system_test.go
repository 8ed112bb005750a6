package transport

import (
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLinksUseOnlyTheDynamicPorts(t *testing.T) {
	_, err := System{}.Listen("127.0.0.1:49151")
	require.ErrorContains(t, err, "49152 to 65535")

	listener, err := System{}.Listen("127.0.0.1:0")
	require.NoError(t, err)
	defer func() { require.NoError(t, listener.Close()) }()
	require.Equal(t, "tcp", listener.Addr().Network())
	require.GreaterOrEqual(t, netip.MustParseAddrPort(listener.Addr().String()).Port(), uint16(49152))
}
