package docs

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/peer/keys"
	"hearsay/peer/node/nodetest"
)

// A branch is a mesh of one peer, with a key, a data folder and an API that another site can call.
type branch struct {
	site
	api, key string
	start    func() running
}

func newBranch(t *testing.T, program string) branch {
	b := branch{api: nodetest.Addr(t), key: filepath.Join(t.TempDir(), "mesh.key")}
	must(t, os.WriteFile(b.key, []byte(keys.Generate()), 0o600))
	b.site = siteOf(t, program, []string{"PEER_SOCKET=" + filepath.Join(t.TempDir(), "s")})
	data := t.TempDir()
	b.start = func() running {
		peer := start(t, b.env, program, "--interface", "lo", "--group", "none", "--listen", nodetest.Addr(t),
			"--http", b.api, "--key-file", b.key, "--data", data, "--quiet")
		peer.until("msg=socket")
		return peer
	}
	return b
}

// forwarder installs the recipe's script, and returns its command.
func (b branch) forwarder(to branch) string {
	blocks := recipe(b.t, "Forward a topic to another site")
	b.run(blocks[0])
	return strings.NewReplacer("10.8.0.1:7070", to.api, "far.key", to.key).Replace(strings.TrimSpace(blocks[1]))
}

// Both sites forward to each other, through an outage of one, and through a forwarder that repeats all its work.
func testForward(t *testing.T, program string) {
	const sales = `hearsay listen 'sales/#' --wait --history --until now --json | jq -r '[.topic, .base64 // .text, .headers.unit, .kept] | join(",")' | sort`
	shop, office := newBranch(t, program), newBranch(t, program)
	shop.start()
	far := office.start()
	out, back := shop.forwarder(office), office.forwarder(shop)
	forwarder := shop.listen(out)
	shop.run(`hearsay send --topic sales/1 --header unit=EUR '$(tea)'`)
	office.await(sales, "sales/1,$(tea),EUR,\n")

	far.stop()
	shop.run(`printf '\377\0' | hearsay send --topic sales/2 --raw; hearsay send --topic sales/3 --keep open; hearsay send --topic sales/4 --keep ''`)
	forwarder.until("the command failed")
	office.start()
	want := "sales/1,$(tea),EUR,\nsales/2,/wA=,,\nsales/3,open,,true\nsales/4,,,true\n"
	office.await(sales, want)
	forwarder.stop()

	office.run("hearsay send --topic sales/5 back; " + back + " --until now")
	shop.run("rm forward.position*; " + out + " --until now")
	for _, b := range []branch{shop, office} {
		b.await(sales, want+"sales/5,back,,\n")
	}
}
