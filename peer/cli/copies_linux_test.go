package cli

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/internal/format/importline"
)

func TestARepeatedImportWithKeysDoublesNothing(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann", "--data", t.TempDir())
	var orders strings.Builder
	for i := range importline.MaxKeyed {
		fmt.Fprintf(&orders, `{"text":"paid","idempotency_key":"%d"}`+"\n", i)
	}
	sh.imports(orders.String(), "100000 sent")
	j, code := sh.pipe(orders.String()+`{"text":"paid","idempotency_key":"more"}`, "send", "--import", "--json")
	var got api.Imported
	must(t, json.Unmarshal([]byte(j.out.String()), &got))
	if code == exit.OK || got.Count != 0 || got.Repeated != 100_000 || got.Line != 100_001 || !strings.Contains(got.Error, "may have 100000 lines") {
		t.Errorf("exit %d, with %+v", code, got)
	}
	if j, code = sh.pipe(`{"text":"paid","idempotency_key":null}`, "send", "--import"); code == exit.OK {
		t.Errorf("a key that is null gives %q", j.out.String())
	}
	j, _ = sh.pipe(`{"id":17,"text":"paid"}`, "send", "--import")
	if !strings.Contains(j.errs.String(), `call it "idempotency_key"`) {
		t.Errorf("an id that is no key gives %q", j.errs.String())
	}
}

func TestSendWaitsForCopies(t *testing.T) {
	t.Parallel()
	till, office := newShell(t), newShell(t)
	seed := freeAddr(t)
	till.startPeer("ann", "--listen", seed, "--copies", "0", "--sync-every", "5m", "--data", t.TempDir())
	if j, code := till.pipe("", "send", "--copies", "2", "--id", "17", "paid"); code != 1 || !strings.Contains(j.errs.String(), "1 of 2 copies") {
		t.Errorf("at a lone peer: exit %d, %s", code, j.errs.String())
	}
	office.startPeer("bob", "--join", seed, "--data", t.TempDir()).waitFor("link up")
	till.send("--copies", "2", "--id", "17", "paid")
	till.send("--once", "--group", "none", "--interface", "lo", "--join", seed, "--copies", "2", "paid")
}

func TestADeletionWithTooFewCopiesSaysTheCauseFirst(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	sh.send("--topic", "v", "--keep", "1")
	values := sh.prepare("send", "--import", "--copies", "2")
	values.cmd.Stdin = strings.NewReader(`{"topic":"w","text":"1","keep":true}`)
	values.start()
	events := sh.prepare("send", "--import", "--copies", "2")
	events.cmd.Stdin = strings.NewReader(`{"text":"1"}`)
	events.start()

	j, code := sh.pipe("", "delete", "v", "--copies", "2")
	_, failure, _ := strings.Cut(j.errs.String(), "\n") // The first line is the warning that every read at a lone peer gets.
	_, said, _ := strings.Cut(failure, ": ")
	if code != exit.Failed || !strings.HasPrefix(said, "published with 1 of 2 copies: this peer has no neighbor") || len(said) > 160 {
		t.Errorf("exit %d, %s", code, said)
	}
	sh.refuses(exit.Failed, "no kept value", "get", "v")
	for j, needsKeys := range map[*job]bool{values: false, events: true} {
		if j.wait() != exit.Failed || strings.Contains(j.errs.String(), "idempotency_key") != needsKeys {
			t.Errorf("an import that needs keys (%t) says %s", needsKeys, j.errs.String())
		}
	}
}
