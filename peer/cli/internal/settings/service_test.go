package settings

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// The doctor must not vouch for a key that the service never gets.
func TestTheServicesFileIsReadAsSystemdReadsIt(t *testing.T) {
	usual := ServiceFile
	t.Cleanup(func() { ServiceFile = usual })
	ServiceFile = filepath.Join(t.TempDir(), "hearsay.env")
	for text, want := range map[string]map[string]string{
		"\ufeffA=1\r\nB=2\r\n":          {"B": "2"},
		"\xff\xfeA\x00=\x001\x00\n\x00": {},
	} {
		require.NoError(t, os.WriteFile(ServiceFile, []byte(text), 0o600))
		variables, mistakes, err := Read(ServiceFile)
		require.NoError(t, err)
		require.Equal(t, want, variables)
		require.Contains(t, mistakes, ServiceFile+": "+markInServiceFile)
	}

	require.NoError(t, os.WriteFile(ServiceFile, []byte("A=1\r\n"), 0o600))
	variables, mistakes, err := Read(ServiceFile)
	require.NoError(t, err)
	require.Equal(t, map[string]string{"A": "1"}, variables)
	require.Empty(t, mistakes)
}
