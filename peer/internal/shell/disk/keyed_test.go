package disk

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAKeyedPeerSavesNothingWithoutTheMarker(t *testing.T) {
	path := t.TempDir()
	folder, err := Open(path)
	require.NoError(t, err)
	defer folder.Close()
	require.NoError(t, folder.Admit(true))
	for _, place := range []*Folder{folder, folder.Sub("values")} {
		require.NoError(t, os.Remove(filepath.Join(path, KeyedName)))
		require.NoError(t, place.Create("1.seg"))
		require.ErrorIs(t, CheckUnkeyed(path), ErrHadKey)
	}
}
