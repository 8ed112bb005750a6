package run

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"hearsay/peer/cli/internal/settings"
)

// endSignals returns the signals that stop the peer. SIGHUP is one, unless the peer has a key file,
// runs under nohup, or is the packaged service. A service has no terminal to lose, so its SIGHUP
// comes from a program that asks for a reload.
func (c *Cmd) endSignals() []os.Signal {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if c.KeyFile != nil || signal.Ignored(syscall.SIGHUP) || settings.IsService() {
		return signals
	}
	return append(signals, syscall.SIGHUP)
}

// logHangups logs each SIGHUP until ctx ends, for a peer that survives this signal.
func logHangups(ctx context.Context, hangups <-chan os.Signal, log *slog.Logger) {
	for {
		select {
		case <-hangups:
			log.Info("SIGHUP is ignored: the key file and the MQTT server's files reload automatically, and other settings need a restart")
		case <-ctx.Done():
			return
		}
	}
}

// logLeaving logs that the peer stops. If a signal has ended ctx, the line names it.
func logLeaving(ctx context.Context, log *slog.Logger) {
	if cause := context.Cause(ctx); cause != ctx.Err() {
		log = log.With("reason", cause.Error())
	}
	log.Info("leaving")
}
