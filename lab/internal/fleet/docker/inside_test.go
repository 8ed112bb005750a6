package docker

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWhatIsMountedInPlaceOfTheSocketIsNamed(t *testing.T) {
	folder := t.TempDir()
	file := filepath.Join(folder, "file")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	for path, found := range map[string]string{folder: "a folder", file: "a file"} {
		err := checkSocket(path)
		require.NotErrorIs(t, err, ErrNotGiven, "the lab would suggest the same path again")
		require.ErrorContains(t, err, "LAB_SOCKET names "+found)
		require.ErrorContains(t, err, "$XDG_RUNTIME_DIR/docker.sock")
	}
	require.ErrorIs(t, checkSocket(os.DevNull), ErrNotGiven)
	require.ErrorIs(t, checkSocket(filepath.Join(folder, "absent")), ErrNotGiven)
}
