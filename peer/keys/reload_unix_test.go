//go:build unix

package keys

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAFileWithAWrongModeCanOnlyRemoveKeys(t *testing.T) {
	old, next, foreign := Generate(), Generate(), Generate()
	for name, test := range map[string]struct{ listed, held []string }{
		"the old key is removed":    {[]string{next}, []string{next}},
		"a key is added":            {[]string{old, next, foreign}, []string{old, next}},
		"one is removed, one added": {[]string{foreign, next}, []string{next}},
		"no key would remain":       {[]string{foreign}, []string{old, next}},
		"the file is malformed":     {[]string{next, old[:40]}, []string{old, next}},
	} {
		path := filepath.Join(t.TempDir(), "key")
		require.NoError(t, os.WriteFile(path, []byte(old+"\n"+next), 0o600))
		ring, err := Open(path)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(path, []byte(strings.Join(test.listed, "\n")), 0))
		require.NoError(t, os.Chmod(path, 0o644))

		changed, err := ring.Reload()
		assert.ErrorContains(t, err, "chmod 600", name)
		assert.Equal(t, len(test.held) == 1, changed, name)
		want, err := ParseFile([]byte(strings.Join(test.held, "\n")))
		require.NoError(t, err)
		assert.Equal(t, New(want...).Fingerprints(), ring.Fingerprints(), name)
	}
}
