package run_test

import (
	"testing"

	"hearsay/peer/cli"
	"hearsay/peer/cli/internal/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m, cli.MainAs) }
