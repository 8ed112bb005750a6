package run

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func TestAPeerDoesNotStartWithABridgeThatCannotWork(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	empty := filepath.Join(t.TempDir(), "empty")
	clitest.Must(t, os.WriteFile(empty, nil, 0o600))
	password := filepath.Join(t.TempDir(), "password")
	clitest.Must(t, os.WriteFile(password, []byte("hunter2"), 0o600))
	for want, flags := range map[string]string{
		"(PEER_BRIDGE): the bridge has no address":    "--bridge-out a",
		"(PEER_BRIDGE): an address cannot have":       "--bridge tls://shop:hunter2@127.0.0.1:1 --bridge-out a",
		"without TLS: use wss://":                     "--bridge ws://127.0.0.1:1/mqtt?token=hunter2 --bridge-out a",
		"is not an address such as":                   "--bridge udp://127.0.0.1:1 --bridge-out a",
		"(PEER_BRIDGE_ALPN): ALPN is a part of TLS":   "--bridge 127.0.0.1:1 --bridge-id a --bridge-out a --bridge-alpn mqtt",
		"wss://hq1/mqtt":                              "--bridge wss://127.0.0.1:x/mqtt?token=hunter2 --bridge-out a",
		"would not use it":                            "--bridge 127.0.0.1:1 --bridge-out a --bridge-ca " + empty,
		"(PEER_BRIDGE_OUT): the bridge has no topics": "--bridge 127.0.0.1:1 --bridge-id a",
		"(PEER_BRIDGE_ID): without a user":            "--bridge 127.0.0.1:1 --bridge-out a",
		"(PEER_BRIDGE_IN): a/b comes in":              "--bridge 127.0.0.1:1 --bridge-id a --bridge-out a/# --bridge-in a/b",
		"must be the password":                        "--bridge 127.0.0.1:1 --bridge-id a --bridge-in a --bridge-password-file " + empty,
		"a password but no user":                      "--bridge 127.0.0.1:1 --bridge-id a --bridge-in a --bridge-password-file " + password,
		"has no certificate":                          "--bridge tls://127.0.0.1:1 --bridge-id a --bridge-in a --bridge-ca " + empty,
		"name both files":                             "--bridge tls://127.0.0.1:1 --bridge-id a --bridge-in a --bridge-key " + empty,
	} {
		j := sh.PreparePeer("shop", strings.Fields(flags)...).Start()
		if code := j.Wait(); code != exit.BadUsage || !strings.Contains(j.Errs.String(), want) || strings.Contains(j.Errs.String(), "hunter2") {
			t.Errorf("%s: exit %d, %q", flags, code, j.Errs.String())
		}
	}
}

func TestABridgeShowsThatItIsDownAndThenBringsMessagesWithTheirOrigin(t *testing.T) {
	t.Parallel()
	shop, office := clitest.NewShell(t), clitest.NewShell(t).With("HEARSAY_FROM_ID=inherited")
	far := clitest.FreeAddr(t)
	shop.StartPeer("till", "--bridge", far, "--bridge-id", "shop7", "--bridge-out", "sales/#=shops/7/").WaitFor("cause=bridge-down")
	shop.Want("[bridge-down]\n", "health")
	shop.Send("--topic", "sales/1", "--id", "receipt 17", "tea")
	for _, command := range [][]string{{"health"}, {"readers"}, {"doctor", "--interface", "lo", "--group", "none"}} {
		clitest.Until(t, time.Minute, command[0]+" has the error", func() bool {
			j := shop.Start(command...)
			j.Wait()
			return strings.Contains(j.Out.String()+j.Errs.String(), "connection refused")
		})
	}

	office.StartPeer("hq", "--mqtt", far)
	read := func(sh clitest.Shell, flags ...string) string {
		return sh.Want("", append([]string{"listen", "#", "--history", "--count", "1"}, flags...)...)
	}
	var first, crossed api.Message
	clitest.Must(t, json.Unmarshal([]byte(read(shop, "--json")), &first))
	clitest.Must(t, json.Unmarshal([]byte(read(office, "--json")), &crossed))
	if f := crossed.From; f.ID != first.ID || f.Name != "till" || f.Key != "receipt 17" || len(crossed.AllHeaders()) > 0 || first.From.ID != "" {
		t.Errorf("got %+v from %+v", crossed, first)
	}
	const show = `echo "$HEARSAY_FROM_ID,$HEARSAY_FROM_NAME,$HEARSAY_FROM_TIME,$HEARSAY_FROM_KEY"`
	want := first.ID + ",till," + crossed.From.Time.Format(time.RFC3339Nano) + ",receipt 17\n"
	if there, here := read(office, "--exec", show), read(shop, "--exec", show); there != want || here != ",,,\n" {
		t.Errorf("a command gets %q there and %q here, want %q", there, here, want)
	}
	if line := read(office); line != "hq [shops/7/sales/1]: tea\n" {
		t.Errorf("got %q", line)
	}
}
