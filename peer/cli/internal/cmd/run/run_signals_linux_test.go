package run

import (
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/settings"
)

func TestTheServiceSurvivesSIGHUPAndLogsEachSignal(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	service := sh.With("RUNTIME_DIRECTORY=" + filepath.Dir(settings.ServiceSocket)).StartPeer("ann")
	clitest.Must(t, service.Cmd.Process.Signal(syscall.SIGHUP))
	service.WaitFor("SIGHUP is ignored")
	sh.Want("ok\n", "health")
	service.End(syscall.SIGTERM)
	if log := service.Errs.String(); !strings.Contains(log, `msg=leaving reason="terminated`) {
		t.Errorf("the log does not name SIGTERM:\n%s", log)
	}
}

func TestAPeerThatSIGHUPEndsLogsThatSignal(t *testing.T) {
	if signal.Ignored(syscall.SIGHUP) {
		t.Skip("the tests run under nohup, and so would the peer")
	}
	t.Parallel()
	p := clitest.NewShell(t).StartPeer("ann")
	p.End(syscall.SIGHUP)
	if log := p.Errs.String(); !strings.Contains(log, `msg=leaving reason="hangup`) {
		t.Errorf("the log does not name SIGHUP:\n%s", log)
	}
}
