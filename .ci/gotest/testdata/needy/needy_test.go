package needy

import (
	"os"
	"testing"

	"hearsay/internal/testkit"
)

func TestInSubtests(t *testing.T) {
	for _, name := range []string{"a", "b"} {
		t.Run(name, func(t *testing.T) { testkit.Missing(t, testkit.Root, os.ErrPermission) })
	}
}

func TestInPart(t *testing.T) { testkit.Without(t, testkit.Root, os.ErrPermission) }

func TestTool(t *testing.T) { testkit.NeedTool(t, "no-such-tool", "tools") }

func TestOther(t *testing.T) { t.Skip("it rains") }
