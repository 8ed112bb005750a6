package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"hearsay/peer/node"
)

func TestReadersFollowsANamedReaderFromAnotherPeer(t *testing.T) {
	t.Parallel()
	office, till, _ := twoPeers(t, "till")
	lists := func(row string) {
		t.Helper()
		table := regexp.MustCompile(`^NAME +KIND +PEER +STATE +WAITING +LAG +FILTERS\nbilling +reader +till +` + row + ` +\S+ +orders/#\n$`)
		until(t, patience, row, func() bool { return table.MatchString(office.want("", "readers")) })
	}
	office.start("readers").waitFor("no reader has a name").wantOutput("")
	flags := []string{"--name", "billing", "--resume", filepath.Join(t.TempDir(), "position"), "orders/#"}
	reader := till.listen(flags...)
	lists("connected +0")
	office.refuses(exitFailed, "stop it first", "readers", "--remove", "billing")
	reader.end(os.Interrupt)
	lists("stopped +0")

	office.send("--topic", "orders/1", "first")
	office.send("--topic", "other", "not counted")
	office.send("--topic", "orders/2", "second")
	lists("stopped +2")
	var got node.Reader
	must(t, json.Unmarshal([]byte(office.want("", "readers", "--json")), &got))
	if got.Name != "billing" || got.Peer != "till" || got.Connected || got.Waiting != 2 {
		t.Errorf("--json gives %+v", got)
	}

	till.want("second", append([]string{"listen", "--count", "2"}, flags...)...)
	lists("stopped +0")
	office.want("", "readers", "--remove", "billing")
	office.start("readers").wantOutput("")
	office.refuses(exitFailed, "no such named reader", "readers", "--remove", "billing")
}

func TestReadersShowsAFailingReaderBesideItsNamesake(t *testing.T) {
	t.Parallel()
	office, till, _ := twoPeers(t, "till")
	till.listen("--name", "billing", "orders/#", "--exec", "exit 3")
	office.listen("--name", "billing", "orders/#").waitFor("another connected reader has the name billing")
	office.send("--topic", "orders/1", "first")
	table := regexp.MustCompile(`FILTERS +LAST ERROR\n.* connected +0 .* -\nbilling +reader +till +failing +1 .* ago: exit status 3, for orders/1 \S+\n$`)
	until(t, patience, "both are listed", func() bool { return table.MatchString(office.want("", "readers")) })
	office.start("readers").waitFor("several connected readers have the name")
}

func TestListenChecksItsName(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	sh.refuses(exitBadUsage, "--name", "listen", "--name", "a/#")
	sh.listen("--name", "billing").waitFor("add --resume")
}
