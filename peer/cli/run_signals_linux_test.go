package cli

import (
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"hearsay/peer/cli/internal/settings"
)

func TestTheServiceSurvivesSIGHUPAndLogsEachSignal(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	service := sh.with("RUNTIME_DIRECTORY=" + filepath.Dir(settings.ServiceSocket)).startPeer("ann")
	must(t, service.cmd.Process.Signal(syscall.SIGHUP))
	service.waitFor("SIGHUP is ignored")
	sh.want("ok\n", "health")
	service.end(syscall.SIGTERM)
	if log := service.errs.String(); !strings.Contains(log, `msg=leaving reason="terminated`) {
		t.Errorf("the log does not name SIGTERM:\n%s", log)
	}
}

func TestAPeerThatSIGHUPEndsLogsThatSignal(t *testing.T) {
	if signal.Ignored(syscall.SIGHUP) {
		t.Skip("the tests run under nohup, and so would the peer")
	}
	t.Parallel()
	p := newShell(t).startPeer("ann")
	p.end(syscall.SIGHUP)
	if log := p.errs.String(); !strings.Contains(log, `msg=leaving reason="hangup`) {
		t.Errorf("the log does not name SIGHUP:\n%s", log)
	}
}
