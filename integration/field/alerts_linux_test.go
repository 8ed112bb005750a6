package field_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
)

// pendingFor replaces the minutes for which the shipped rules wait. The cases in peer/deploy/check
// test the real durations.
const pendingFor = 15 * time.Second

// A shop is a site with a Prometheus, which already lists the kiosk before that is installed.
//
//	office, till, store, kiosk ── switch ── monitor
type shop struct {
	t                          *testing.T
	monitor                    *host
	office, till, store, kiosk *box
}

func TestACriticalAlertMeansTroubleAndTroubleMeansAnAlert(t *testing.T) {
	nightly.Only(t)
	t.Parallel()
	s := openShop(t)

	s.restartEachMachine()
	s.closeForTheNight()
	s.openInTheMorning()
	s.replaceTheStoreByTheKiosk()
	s.neverFired(`ALERTS{alertstate="firing", severity="critical"} and on (job) up == 1`)
	s.checkDashboard()

	s.breakTheHandlers()
	s.fillADisk()
	s.cutOffTheTill()
	s.pauseAndCrash()
	s.neverFired(`ALERTS{alertname="HearsayMessagesLost"}`)
}

func openShop(t *testing.T) *shop {
	testkit.NeedTool(t, "prometheus", "prometheus")
	testkit.NeedTool(t, "python3", "python3")
	lan := newLAN(t)
	s := &shop{
		t: t, monitor: lan.host("monitor", "10.9.0.100/24"),
		office: newBox(lan, "office", 1), till: newBox(lan, "till", 2), store: newBox(lan, "store", 3), kiosk: newBox(lan, "kiosk", 4),
	}
	rules := projectFile(t, "peer/deploy/alerts.yaml")
	rules = regexp.MustCompile(`for: \d+m`).ReplaceAllString(rules, fmt.Sprint("for: ", pendingFor))
	rules = strings.NewReplacer("> 600", "> 5", "> 60", "> 5", "70s", "5s", "for: 20s", "for: 10s").Replace(rules)
	startPrometheusWith(s.monitor, t.TempDir(), tempFile(t, rules), s.office.target, s.till.target, s.store.target, s.kiosk.target)
	for _, b := range []*box{s.office, s.till, s.store} {
		b.boot()
	}
	s.office.install(collector(t))
	s.office.install(strings.Replace(readerOf(t, "workers", "billing"), "--max-attempts 10", "--max-attempts 2", 1))
	s.till.install(readerOf(t, "settings", "settings"))
	s.till.install(readerOf(t, "workers", "deploy"))
	s.await(`count(count by (hearsay_reader) (hearsay_reader_lag_seconds)) == 4 and sum(up) == 3`)
	return s
}

func (s *shop) restartEachMachine() {
	for _, b := range []*box{s.office, s.till, s.store} {
		b.shutDown()
		b.boot()
		b.sh("peer wait caught-up; peer send --topic sales/%s sale; peer send --topic orders/new order", b.name)
	}
	s.await(`count(hearsay_links{hearsay_direction="out"}) == 3 unless count(hearsay_machine_away_seconds)`)
}

// closeForTheNight leaves the store alone for a while, with work for the stopped machines' readers.
func (s *shop) closeForTheNight() {
	s.office.shutDown()
	s.till.sh("peer send --topic sales/till --copies 2 evening")
	s.till.shutDown()
	s.store.sh("peer send --topic settings/hours --keep 9-18")
	s.await(`hearsay_alone_seconds > 25 and on () hearsay_reader_lag_seconds{hearsay_reader="settings-till"} > 25`)
	s.await(`absent(ALERTS{alertname=~"Hearsay(Peer|Reader|Machine).*"})`)
	s.store.shutDown()
	s.fires("HearsaySiteDown", `severity="critical"`)
}

// openInTheMorning starts the office first, which has not seen the others stop. A new reader there
// gets a gap, because its machine restarts before their last messages arrive.
func (s *shop) openInTheMorning() {
	s.office.boot()
	s.office.install("peer listen 'sales/#' --name audit --wait --resume position")
	s.fires("HearsayMachineMissing", `hearsay_machine="store"`)
	s.office.sh("peer send --topic sales/office first")
	s.office.readers[2].waitOutput("first")
	s.office.shutDown()
	// Within one boot of the kernel, the peer would know its downtime exactly, and have no doubt.
	s.office.sh("cat /proc/sys/kernel/random/uuid >/run/boot_id; mount -n --bind /run/boot_id /proc/sys/kernel/random/boot_id")
	s.office.boot()
	s.office.prints("peer readers", "audit .* connected")
	s.till.boot()
	s.store.boot()
	s.fires("HearsayMessagesPossiblyLost", `severity="warning"`)
}

func (s *shop) replaceTheStoreByTheKiosk() {
	s.fires("HearsayTargetUnknown", s.kiosk.label())
	s.kiosk.boot()
	s.kiosk.sh("peer wait caught-up")
	s.store.sh("peer wait handed-over")
	s.store.shutDown()
	s.office.sh("peer members --remove store")
	s.fires("HearsayTargetUnknown", s.store.label())
}

// checkDashboard runs each query of the dashboard over the whole test, in which the four machines
// have had eleven runs.
func (s *shop) checkDashboard() {
	var dashboard struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	text := strings.ReplaceAll(projectFile(s.t, "peer/deploy/dashboard.json"), "$mesh", "hearsay")
	if err := json.Unmarshal([]byte(text), &dashboard); err != nil {
		s.t.Fatal(err)
	}
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			lines := fmt.Sprintf("count(last_over_time((%s)[15m:2s]))", target.Expr)
			switch {
			case panel.Title == "Messages lost":
				s.await("(" + lines + " or vector(0)) <= 4")
			case strings.Contains(target.Expr, "service_instance_id"):
				s.await(lines + " == 4")
			default:
				s.await(lines)
			}
		}
	}
}

func (s *shop) breakTheHandlers() {
	s.till.sh("touch /run/broken")
	s.office.sh(`touch /run/broken; python3 -c 'import sqlite3; sqlite3.connect("/run/reader-0/sales.db").execute("ALTER TABLE sales ADD extra")'`)
	s.kiosk.sh("peer send --topic settings/hours --keep 0-24; peer send --topic deploy/web --keep 1.5.0; peer send --topic sales/kiosk sale")
	s.kiosk.sh("seq 3 | peer send --topic orders/new --lines")

	s.fires("HearsayWorkGivenUp", s.office.label())
	s.await("sum(hearsay_messages_given_up_total) == 3")
	s.office.prints("peer health", "no database.*reader-gave-up")
	for reader, cause := range map[string]string{"settings-till": "no database", "deploy-till": "no database", "sales": "5 columns"} {
		s.fires("HearsayReaderFailing", fmt.Sprintf("hearsay_reader=%q", reader))
		s.fires("HearsayReaderBehind", fmt.Sprintf("hearsay_reader=%q", reader))
		s.kiosk.prints("peer readers", reader+" .*"+cause)
	}
}

func (s *shop) fillADisk() {
	s.neverFired(`ALERTS{alertname=~"HearsayDisk.*"}`)
	s.kiosk.sh("mountpoint /run/disk; fallocate -l 95M /run/disk/other")
	s.fires("HearsayDiskNearlyFull", s.kiosk.label())
	s.kiosk.sh("peer send --topic news 'sends still work'; rm /run/disk/other")
}

func (s *shop) cutOffTheTill() {
	s.till.nft("table inet cut { chain in { type filter hook input priority 0; ip saddr { 10.9.0.1, 10.9.0.4 } drop; }; }")
	s.fires("HearsayMeshSplit", `severity="critical"`)
	s.fires("HearsayPeerAlone", s.till.label())
	s.office.prints("peer doctor", "WARNING.*missing: till")
	s.till.prints("peer doctor", "WARNING.*missing: office")
	s.till.sh("nft delete table inet cut")
}

func (s *shop) pauseAndCrash() {
	if err := s.kiosk.service.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		s.t.Fatal(err)
	}
	s.till.service.stop(syscall.SIGKILL)
	s.fires("HearsayPeerDown", s.kiosk.label())
	s.fires("HearsayPeerDown", s.till.label())
	s.await(`hearsay_machine_vanished_seconds{hearsay_machine="till"}`)
	s.office.prints("peer doctor", "WARNING.*missing: kiosk")
	s.office.service.stop(syscall.SIGKILL)
	s.fires("HearsaySiteDown", `severity="critical"`)
}

func (b *box) label() string { return fmt.Sprintf("instance=%q", b.target) }

func (s *shop) fires(alert, label string) {
	s.t.Helper()
	s.await(fmt.Sprintf(`ALERTS{alertname=%q, alertstate="firing", %s}`, alert, label))
}

// await waits until a query has a result.
func (s *shop) await(expression string) {
	s.t.Helper()
	testkit.Succeeds(s.t, 2*patience, expression, func() error {
		if len(query(s.monitor, expression)) > 0 {
			return nil
		}
		time.Sleep(time.Second) // Nothing changes before the next scrape.
		return fmt.Errorf("the alerts are %q", query(s.monitor, "ALERTS"))
	})
}

// neverFired checks that a query has had no result so far. It allows for the seconds between a
// scrape and the evaluation that ends HearsaySiteDown.
func (s *shop) neverFired(expression string) {
	s.t.Helper()
	ending := `(ALERTS{alertname="HearsaySiteDown"} and on (job) max by (job) (up offset 5s) == 0)`
	ever := fmt.Sprintf("last_over_time(((%s) unless %s)[15m:1s])", expression, ending)
	if fired := query(s.monitor, ever); len(fired) > 0 {
		s.t.Fatalf("%q fired without a reason", fired)
	}
	s.await("absent(" + ever + ")") // A query that fails has no result either.
}
