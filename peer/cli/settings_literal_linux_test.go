package cli

import (
	"strings"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func TestASettingWithoutItsPrefixGetsAHint(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t).With("NAME=of-another-program")
	for name, meant := range map[string]string{
		"DATA": "PEER_DATA", "data_dir": "PEER_DATA", "KEY_FILE": "PEER_KEY_FILE", "RETENTION": "PEER_RETAIN",
		"DATE": "", "PATH": "", "TZ": "", "HTTP_PROXY": "", "OTEL_SERVICE_NAME": "",
	} {
		j, code := sh.Pipe("", "keygen", "--env-file", settingsFile(t, name+"=secret\n"))
		said := j.Errs.String()
		if code != exit.OK || meant == "" && said != "" || !strings.Contains(said, meant) || strings.Contains(said, "secret") {
			t.Errorf("%s: exit %d, %q; want the suggestion %q", name, code, said, meant)
		}
	}
}

func TestAnUnexpandedSettingGetsOneHint(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	for line, hints := range map[string]int{
		"PEER_NAME=$HOSTNAME": 1, "PEER_NAME=till-${N}": 1, "PEER_NAME=$(hostname)": 1, "PEER_NAME=`hostname`": 1, "PEER_NAME=%H": 1,
		"PEER_NAME=%COMPUTERNAME%": 1, "PEER_WITHIN=$LONG": 1, "PEER_KEY_FILE=$HOME/key": 1, "PEER_KEY_FILE=key-$SITE": 1, "OTEL_SERVICE_NAME=$APP": 1,
		"PEER_NAME=till": 0, "PEER_NAME=till$": 0, "PEER_INTERFACE=$OVERRIDDEN": 0, "PASSWORD=a$b": 0,
	} {
		j, _ := sh.Pipe("", "send", "--via", sh.Tmp+"/absent", "--interface", "lo", "--env-file", settingsFile(t, line), "a")
		if said := j.Errs.String(); strings.Count(said, " in full") != hints {
			t.Errorf("%s: it says %q, want %d hints", line, said, hints)
		}
	}
}
