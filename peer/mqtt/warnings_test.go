package mqtt

import (
	"crypto/tls"
	"crypto/x509"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hearsay/peer/node"
)

func TestACertificateOutsideItsTimeIsWarnedOf(t *testing.T) {
	begin := time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	var f files
	f.certificate.Store(&tls.Certificate{Leaf: &x509.Certificate{NotBefore: begin, NotAfter: begin.AddDate(0, 0, 90)}})
	for day, want := range map[int]string{-1: "not valid before 2020-01-01", 1: "", 89: "expires at", 91: "expired at 2020-03-31"} {
		got := f.certificateWarnings(begin.AddDate(0, 0, day))
		if (len(got) == 0) != (want == "") || len(got) > 0 && !strings.Contains(got[0].Text, want) {
			t.Errorf("day %d: %+v", day, got)
		}
	}
}

func TestRulesForUsersWhoCannotLogInAreWarnedOfOnce(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		dir := l.t.TempDir()
		cfg := Config{ACL: writeFile(l.t, filepath.Join(dir, "acl"), "topic public\nuser admin\ntopic #\nuser gest\ntopic a\n")}
		l.add(node.Config{}, cfg)
		cfg.Passwords = writeFile(l.t, filepath.Join(dir, "passwords"), passwordsOf(l.t, "admin", "guest"))
		if got := cfg.Warnings(); len(got) != 1 || !strings.Contains(got[0].Text, `(1, such as "gest")`) {
			l.t.Errorf("got %+v", got)
		}
		time.Sleep(3 * warnEvery)
		if got := l.lines("all MQTT clients are anonymous"); got != 1 {
			l.t.Errorf("%d lines", got)
		}
	})
}

func TestLinesInQuotesAreWarnedOf(t *testing.T) {
	dir := t.TempDir()
	cfg := Config{
		ACL:       writeFile(t, filepath.Join(dir, "acl"), "topic a\ntopic read \"b\"\ntopic read 'c'\n"),
		Passwords: writeFile(t, filepath.Join(dir, "passwords"), passwordsOf(t, `"dash"`)),
	}
	got := cfg.Warnings()
	if len(got) != 2 || !strings.HasPrefix(got[0].Text, "line 1 of the password file") || !strings.HasPrefix(got[1].Text, "line 2 of the ACL") ||
		!strings.Contains(got[1].Text, "quotes count as part of the filter (the first of 2") {
		t.Errorf("got %+v", got)
	}
}

func TestTheLogNamesTheRemedyForTLSAndForALargePayload(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		_, _ = l.peers[0].socket().Write([]byte("\x16\x03\x01\x02\x00\x01"))
		_, _ = l.peers[0].connect("large").conn.Write([]byte("\x30\xff\xff\xff\x7f"))
		time.Sleep(time.Minute)
		for _, want := range []string{"the client speaks TLS", "--retain-bytes"} {
			if l.lines(want) != 1 {
				l.t.Errorf("no line has %q", want)
			}
		}
	})
}
