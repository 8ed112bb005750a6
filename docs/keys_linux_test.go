package docs

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/node/nodetest"
)

// A shop is an office that tills can join. The machines follow the guides' rule for keys.
type shop struct {
	site
	peer string
	addr string
}

func newShop(t *testing.T, peer string) shop {
	t.Helper()
	t.Parallel()
	addr := nodetest.Addr(t)
	env := startPeer(t, peer, addr, "--name", "office", "--interface", "lo")
	return shop{siteOf(t, peer, env), peer, addr}
}

// atNewTill runs commands on a new machine with the name "till", and then removes that machine.
func (s shop) atNewTill(commands string) {
	s.t.Helper()
	env := []string{"PEER_SOCKET=" + filepath.Join(s.t.TempDir(), "s")}
	till := start(s.t, env, s.peer, "--name", "till", "--interface", "lo", "--group", "none",
		"--listen", nodetest.Addr(s.t), "--join", s.addr, "--http", "none", "--quiet", "--copies", "2")
	defer till.stop()
	till.until("msg=socket")
	machine := siteOf(s.t, s.peer, env)
	machine.await("hearsay status | jq '.links | length > 0'", "true\n")
	machine.run(commands)
}

// collect starts the guide's collector at the office.
func (s shop) collect() {
	s.t.Helper()
	socket := strings.TrimPrefix(s.env[0], "PEER_SOCKET=")
	program := strings.ReplaceAll(read(s.t, "docs/examples/collect-sales.py"), "/run/hearsay/peer.sock", socket)
	must(s.t, os.WriteFile(filepath.Join(s.folder, "collect.py"), []byte(program), 0o600))
	start(s.t, []string{"FOLDER=" + s.folder}, "sh", "-c", `cd "$FOLDER"; exec python3 collect.py`)
}

// wantSales checks the collector's number of sales and of conflicts, once it has read all messages.
func (s shop) wantSales(want string) {
	s.t.Helper()
	const query = "sqlite3 -cmd '.timeout 5000' sales.db "
	s.run("hearsay send --topic sales/office last")
	s.await(query+`"SELECT count(*) FROM sales WHERE body = 'last'" || true`, "1\n")
	got := s.run(query + `"SELECT count(*), (SELECT count(*) FROM conflicts) FROM sales WHERE body != 'last'"`)
	if strings.TrimSpace(got) != want {
		s.t.Errorf("the numbers of sales and conflicts are %q, want %q", got, want)
	}
}

// failAndReplay makes dead letters of the first count messages that match filter, and replays each
// letter that it has not replayed before.
func (s shop) failAndReplay(filter, count string) {
	s.t.Helper()
	reader := s.listen("hearsay listen '" + filter + "' --history --exec false --max-attempts 1 --dead-letter dead/orders")
	s.await("hearsay listen dead/orders --history --until now | wc -l", count+"\n")
	reader.stop()
	s.run(strings.Replace(recipe(s.t, "Replay dead letters")[0], "--timeout 5s", "--until now", 1))
}

// firstBlockWith returns the first block of commands in a guide that has text. It uses the test's
// peer in place of the service.
func firstBlockWith(t *testing.T, guide, text string) string {
	t.Helper()
	for _, block := range guideBlock.FindAllStringSubmatch(read(t, "docs/guides/"+guide), -1) {
		if strings.Contains(block[3], text) {
			return strings.ReplaceAll(block[3], "/run/hearsay/peer.sock", `"$PEER_SOCKET"`)
		}
	}
	t.Fatalf("no commands in %s have %q", guide, text)
	return ""
}

func TestGuidesCountEachSaleOnce(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	for _, tool := range []string{"python3", "sqlite3", "jq"} {
		testkit.NeedTool(t, tool, tool)
	}
	t.Parallel()
	peer := installed(t)
	t.Run("replaced till", func(t *testing.T) { testReplacedTill(t, newShop(t, peer)) })
	t.Run("replayed sales", func(t *testing.T) { testReplayedSales(t, newShop(t, peer)) })
	t.Run("shell worker", func(t *testing.T) { testShellWorker(t, newShop(t, peer)) })
	t.Run("Go worker", func(t *testing.T) { testGoWorker(t, newShop(t, peer)) })
}

// The second till has the first one's name, receipts and prices.
func testReplacedTill(t *testing.T, s shop) {
	s.collect()
	for range 2 {
		s.atNewTill(firstBlockWith(t, "events.md", "--topic sales/till"))
	}
	s.wantSales("4|0")
}

// The second round also replays the replays of the first.
func testReplayedSales(t *testing.T, s shop) {
	s.collect()
	s.run(firstBlockWith(t, "events.md", "--topic sales/till") + "hearsay send --topic sales/till 'without a key'")
	s.failAndReplay("sales/#", "3")
	s.failAndReplay("sales/#", "6")
	s.await("hearsay listen 'sales/#' --history --until now | wc -l", "9\n")
	s.wantSales("3|0")
}

func testShellWorker(t *testing.T, s shop) {
	handler := matches(`(?s)(#!/bin/sh\n.*?\n)EOF`, firstBlockWith(t, "workers.md", "invoices/new"))[0]
	must(t, os.WriteFile(filepath.Join(s.folder, "bill"), []byte(handler), 0o600))
	s.listen("hearsay listen 'orders/#' --exec 'sh bill'")
	wantOneInvoiceForEachOrder(t, s)
}

func testGoWorker(t *testing.T, s shop) {
	program := build(t, "docs/examples/worker")
	// The worker finds its peer by name, so that peer has its socket in the usual place.
	env := []string{"XDG_RUNTIME_DIR=" + t.TempDir()}
	start(t, env, s.peer, "--name", "billing", "--interface", "lo", "--group", "none",
		"--listen", nodetest.Addr(t), "--join", s.addr, "--http", "none", "--quiet").until("msg=socket")
	start(t, env, program, "billing").until("waiting for orders")
	wantOneInvoiceForEachOrder(t, s)
}

// wantOneInvoiceForEachOrder has two tills send the guide's first order, and replays both orders.
func wantOneInvoiceForEachOrder(t *testing.T, s shop) {
	t.Helper()
	for range 2 {
		s.atNewTill(firstBlockWith(t, "workers.md", "--topic orders/till"))
	}
	s.failAndReplay("orders/#", "2")
	s.run("hearsay send --topic orders/office last")
	const invoices = "hearsay listen 'invoices/#' --history --until now"
	s.await(invoices+" | grep -c last || true", "1\n")
	if got := s.run(invoices); strings.Count(got, "two teas") != 2 {
		t.Errorf("two orders have these invoices:\n%s", got)
	}
}
