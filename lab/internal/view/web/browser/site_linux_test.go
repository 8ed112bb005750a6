package browser

import (
	"flag"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
)

var steps = flag.String("steps", "", "write a picture of each step of the tests of a site into this folder")

// whole shows all sections of a site's page at once.
var whole = screen{width: 1280, height: 1500}

// reads waits until the text of the elements that a selector finds matches a pattern. A fault may take a while to be noticed.
func (p *page) reads(selector, pattern string) {
	p.t.Helper()
	want := regexp.MustCompile(pattern)
	text := `[...document.querySelectorAll(` + strconv.Quote(selector) + `)].map((e) => e.innerText).join("\n")`
	if !testkit.Poll(4*patience, func() bool { return want.MatchString(eval[string](p, text)) }) {
		p.t.Fatalf("%s does not match %q. The page says:\n%.4000s", selector, pattern, eval[string](p, "document.body.innerText"))
	}
}

// finds waits for a finding.
func (p *page) finds(cause, pattern string) {
	p.t.Helper()
	p.reads(fmt.Sprintf("#findings [data-cause=%q]", cause), pattern)
}

// command is the one that a finding offers.
func (p *page) command(cause string) string {
	p.t.Helper()
	return eval[string](p, fmt.Sprintf(`document.querySelector('#findings [data-cause=%q] > code').textContent`, cause))
}

// mended waits until no finding has a cause.
func (p *page) mended(cause string) {
	p.t.Helper()
	p.finds(cause, "^$")
}

func (p *page) snap(name string) {
	p.t.Helper()
	p.t.Log(time.Now().Format(time.TimeOnly), name)
	if *steps != "" {
		time.Sleep(2 * time.Second) // the dots drift to their places
		p.picture(filepath.Join(*steps, name+".png"))
	}
}

func (p *page) filter(text, order string) {
	p.t.Helper()
	eval[bool](p, fmt.Sprintf(`(() => {
		document.getElementById("order").value = %q;
		const box = document.getElementById("filter");
		box.value = %q;
		return box.dispatchEvent(new Event("input"));
	})()`, order, text))
}

const markup = `<img src=x onerror=alert(1)>`

// Each fault of a site comes to the top of the page, and goes when it is mended.
func TestWatchASite(t *testing.T) {
	nightly.Only(t)
	s := newPlant(t)
	s.on(s.host("cellar"), "mount -n -t tmpfs -o size=16m tmpfs %s", s.data("cellar"))
	for _, name := range []string{"office", "cellar", "hall", "till-1", "till-2"} {
		s.start(s.peer, name)
	}
	s.do("hall", `for i in 1 2 3; do hearsay send --topic hall/$i/temperature --keep 2$i.5; done
		hearsay send --topic '`+markup+`' --keep "$(printf '<b>bold</b>\342\200\256\nnext')"
		seq 200 | hearsay send --lines --topic orders/new`)
	p, server := s.watch("office", whole)
	p.reads("#machines h2", "5 of 5 in reach")
	p.reads("#verdict", "Nothing is wrong")
	p.drawn(5)
	p.reads("#topics td", `orders/new`)
	p.reads("#values tr", regexp.QuoteMeta(markup)+`\t.*\thall\t<b>bold</b>\\u202e\\nnext`)
	p.snap("well")
	p.filter("hall/+/temperature", "newest")
	p.reads("#values", `(?s)3 of 4 match.*hall/3/.*hall/1/`)
	p.filter("#/a", "topic")
	p.reads("#values .note.bad", "invalid selection")
	p.filter("", "topic")

	siteMissesMachines(s, p)
	siteHasABridge(s, p)
	siteHasTroubledPeers(s, p)
	siteHasTroubledReaders(s, p)
	if eval[int](p, `document.querySelectorAll("main img, td *").length`) > 0 {
		t.Error("a user's text has become markup")
	}

	s.on(s.lan, "ip link set office master br1")
	p.finds("alone", "This machine, office, has had no link since")
	p.finds("reader-out-of-reach", "printer at till-1 is out of reach")
	p.snap("alone")
	s.peers["office"].end(syscall.SIGKILL)
	p.finds("peer-down", "systemctl status hearsay")
	p.snap("peer-down")
	s.start(s.peer, "office")
	p.finds("split", `have been missing since \d\d:\d\d`) // by its own disk
	server.end(syscall.SIGTERM)
	p.reads("#verdict", "Nothing is known")
	p.snap("server-down")
	p.quiet("400 (Bad Request)", "409 (Conflict)", "ERR_CONNECTION_REFUSED", "ERR_EMPTY_RESPONSE", "ERR_CONNECTION_RESET")
}

func siteMissesMachines(s *plant, p *page) {
	s.peers["till-2"].end(syscall.SIGKILL)
	p.finds("missing", `(?s)till-2 has been missing since \d\d:\d\d.*10\.9\.0\.5:49152.*hearsay members --remove till-2`)
	p.drawn(4)
	p.snap("missing")
	s.start(s.peer, "till-2")
	p.reads("#verdict", "Nothing is wrong")

	s.on(s.lan, "ip link set till-1 master br1; ip link set till-2 master br1")
	p.finds("split", `till-1 and till-2 disappeared together, and have been missing since \d\d:\d\d`)
	p.snap("split")
	if *pictures != "" {
		p.do(chromedp.EmulateViewport(whole.width, 640))
		p.sleep(5 * time.Second) // the dots drift apart
		p.keep("watch")
		p.do(chromedp.EmulateViewport(whole.width, whole.height))
	}
	s.on(s.lan, "ip link set till-1 master br0; ip link set till-2 master br0")
	p.reads("#verdict", "Nothing is wrong")

	s.peers["till-2"].end(syscall.SIGKILL)
	p.finds("missing", "till-2")
	s.do("hall", p.command("missing"))
	p.reads("#machines h2", "4 of 4 in reach")
}

// The far site is a peer of another mesh, on the same switch.
func siteHasABridge(s *plant, p *page) {
	s.start(s.peer, "gate", "--bridge", "10.9.0.200:1883", "--bridge-id", "shop", "--bridge-out", "orders/#")
	p.finds("bridge-down", "At gate, the bridge is down: .*10.9.0.200")
	p.snap("bridge")
	s.on(s.host("far"), "ip addr add 10.9.0.200/24 dev eth0")
	far := s.run(s.shell("far", "exec hearsay --name far --group none --mqtt 10.9.0.200:1883 --mqtt-anonymous"))
	p.reads("#verdict", "Nothing is wrong")
	p.reads("#readers tr", `bridge\tgate\tconnected`)
	s.peers["gate"].end(syscall.SIGTERM)
	far.end(syscall.SIGTERM)
	p.finds("bridge-stopped", "at gate is down: no reachable peer runs it")
	s.do("hall", p.command("bridge-stopped"))
	p.reads("#verdict", "Nothing is wrong")
}

func siteHasTroubledPeers(s *plant, p *page) {
	const bulk = `head -c 3000000 /dev/urandom | base64 -w 1000 | hearsay send --lines --topic camera/door`
	s.peers["till-1"].end(syscall.SIGTERM)
	p.reads("#machines h2", "3 of 3 in reach")
	p.finds("stopped", "till-1")
	s.start(s.peer, "till-1")
	p.reads("#machines h2", "4 of 4 in reach")

	// The slow line is that of the page's own peer. Whether another one answers over it in time is chance.
	s.peers["office"].end(syscall.SIGTERM)
	s.do("hall", bulk)
	s.on(s.lan, "tc qdisc add dev office root tbf rate 400kbit burst 16kb latency 400ms")
	s.start(s.peer, "office")
	p.finds("behind", `office has not caught up`)
	p.snap("behind")
	s.on(s.lan, "tc qdisc del dev office root")
	p.reads("#verdict", "Nothing is wrong")

	s.start(s.former, "till-2")
	p.finds("mixed-releases", `v0\.12\.0 on till-2`)
	s.on(s.host("cellar"), "mountpoint -q %[1]s; cat /dev/zero >%[1]s/filler || true", s.data("cellar"))
	s.start(s.peer, "roof", "--retain-bytes", "2MiB")
	s.do("hall", bulk)
	p.finds("disk-failing", "At cellar, .*no space left")
	p.finds("retention-short", "At roof, .*--retain-bytes")
	p.reads("#topics tbody tr:first-child", `camera/door\t(99|100) %`)
	p.snap("disk-retention-releases")
}

func siteHasTroubledReaders(s *plant, p *page) {
	listen := func(machine, name, flags string) *program {
		reader := s.run(s.shell(machine, fmt.Sprintf("exec hearsay listen 'orders/#' --name '%s' %s", name, flags)))
		p.reads("#readers tr", regexp.QuoteMeta(name)+`\t.*connected`)
		return reader
	}
	listen("hall", "archive", "")
	listen("hall", markup, "").end(syscall.SIGTERM)
	listen("till-1", "printer", `--exec 'sleep 600'`)
	listen("hall", "billing", `--exec 'echo "`+markup+`" >&2; false'`)
	for _, machine := range []string{"hall", "till-1"} {
		s.run(s.shell(machine, "exec hearsay listen 'orders/#' --consumer-group shipping --exec 'exit 3'"))
	}
	p.reads("#readers tr", `shipping\tgroup\t(hall; standby: till-1|till-1; standby: hall)`)
	s.do("hall", "seq 20 | hearsay send --lines --topic orders/new")
	p.finds("reader-failing", "The reader billing at hall is failing.*Its last error.*stderr: "+regexp.QuoteMeta(markup))
	p.reads("#readers tr", `billing\t.*failing.* ago: `)
	p.finds("reader-failing", "The group shipping at .* is failing.*exit status 3")
	p.finds("reader-behind", "The reader printer at till-1 is behind. Its backlog is 20 messages")
	p.finds("reader-stopped", regexp.QuoteMeta(markup)+" at hall has stopped")
	p.snap("readers")
	s.do("hall", p.command("reader-stopped"))
	p.mended("reader-stopped")
	if text := eval[string](p, `document.getElementById("findings").innerText`); strings.Contains(text, "archive") {
		p.t.Errorf("a reader that keeps up is a finding: %s", text)
	}
}

// A process that hangs gives no error, so the page must notice the silence.
func TestWatchShowsThatItIsStale(t *testing.T) {
	nightly.Only(t)
	s := newPlant(t)
	s.start(s.peer, "office")
	p, server := s.watch("office", whole)
	for cause, process := range map[string]*program{"peer-down": s.peers["office"], "stale": server} {
		p.reads("#verdict", "Nothing is wrong")
		must(t, process.cmd.Process.Signal(syscall.SIGSTOP))
		began := time.Now()
		p.finds(cause, "stale")
		t.Logf("%s after %v", cause, time.Since(began))
		p.reads("#verdict", "Nothing is known")
		p.snap(cause)
		must(t, process.cmd.Process.Signal(syscall.SIGCONT))
	}
	p.reads("#verdict", "Nothing is wrong")
}

func TestWatchFitsAPhone(t *testing.T) {
	nightly.Only(t)
	s := newPlant(t)
	s.start(s.peer, "office")
	s.start(s.peer, "till")
	p, _ := s.watch("office", screen{width: 360, height: 1300})
	p.reads("#machines h2", "2 of 2 in reach")
	s.peers["till"].end(syscall.SIGTERM)
	p.reads("#verdict", "Nothing is wrong, but see the note")
	s.run(s.shell("office", `exec hearsay listen 'orders/#' --name billing-of-the-northern-branch --exec 'echo no database >&2; false'`))
	p.reads("#readers tr", "connected")
	s.do("office", "seq 1200 | hearsay send --lines --topic orders/new")
	p.reads("#readers tr", `(?s)failing.*1,200.*stderr: no database`)
	p.snap("phone")
	const outside = `[...document.querySelectorAll("#readers td, #findings li")].filter((e) => e.getBoundingClientRect().right > 360 || e.scrollWidth > e.clientWidth).map((e) => e.innerText)`
	if cut := eval[[]string](p, outside); len(cut) > 0 {
		t.Errorf("these do not fit: %q", cut)
	}
	const corners = `[...document.querySelectorAll("#readers td")].map((e) => e.getBoundingClientRect()).map((r) => r.left + " " + r.top)`
	if list := eval[[]string](p, corners); len(slices.Compact(slices.Sorted(slices.Values(list)))) != len(list) {
		t.Errorf("cells overlap: their corners are %q", list)
	}
	s.do("office", p.command("stopped"))
	p.mended("stopped")
}

func TestWatchShowsAMachineWithAnotherKey(t *testing.T) {
	nightly.Only(t)
	s := newPlant(t)
	for _, name := range []string{"office", "hall", "till"} {
		s.start(s.peer, name)
	}
	p, _ := s.watch("office", whole)
	p.reads("#machines h2", "3 of 3 in reach")
	s.peers["till"].end(syscall.SIGTERM)
	s.run(s.shell("till", `umask 077; hearsay keygen >"$HOME/other"; exec hearsay --name till --key-file "$HOME/other"`))
	p.finds("locked-out", `The machine till has left this mesh, and seems to run at 10\.9\.0\.3 with another key`)
	p.snap("locked-out")
	s.do("hall", eval[string](p, `document.querySelector('#findings [data-cause="locked-out"] span code').textContent`))
	p.reads("#verdict", "^Nothing is wrong$")
}
