package sim

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/group"
	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/wire"
	"hearsay/internal/nightly"
	"hearsay/internal/quantity"
	"hearsay/internal/testkit"
)

// A shop has four machines with data folders, which are off each night. A cron job runs `send --once` each minute, tills sell, and
// values change. A file reader and a consumer group read it all. Each week brings a partition, or in every fourth week a wrong
// clock. So half of the year has no excuse for a false alarm.
//
// The shop has 1/shopScale of the real publishers, and its tables are as much smaller. Its day is shorter too, but the protocol's
// timeouts, and the sizes of positions and bundles, are the real ones.
const (
	shopScale    = 16
	cronRuns     = 24 * 60 / shopScale // in a day
	cronEvery    = 2 * time.Second
	openingTime  = 20 * time.Second // The machines boot within this time.
	idleTime     = 30 * time.Second // After the last sale, the shop catches up for this long, and then is idle for as long.
	shopDay      = 8 * time.Minute
	shopRetain   = 7 * shopDay
	longestText  = 2500
	fullAfter    = 8 // The number of weeks after which all tables have reached their final size.
	allowedNoise = 1.15
	// alarmDays is for how long a wrong clock may cause false alarms: peers keep their evidence for two retention times.
	alarmDays = 14
	// repairDays is how long the operator takes to act on the warning that the clock is far behind the folder.
	repairDays = 3
	// The files of values grow until they exceed twice the table by 2 MiB, and are then rewritten.
	valueFilesSlack = 2<<20 + 64<<10
)

var (
	shopWeeks = flag.Int("shop.weeks", 0, "how many weeks the shop runs; 0 is a year in the nightly tier, and otherwise a few weeks")
	shopSeed  = flag.Uint64("shop.seed", 1, "the seed of the shop's year")
)

func TestAShopKeepsItsPromisesForAYear(t *testing.T) {
	testkit.Slow(t)
	nightly.Long(t)
	weeks := 3
	switch {
	case *shopWeeks > 0:
		weeks = *shopWeeks
	case nightly.On():
		weeks = 52
	}
	s := newShop(t, *shopSeed)
	var sizes []shopSizes
	for week := range weeks {
		s.sizes = shopSizes{}
		for day := range 7 {
			s.runDay(s.troubleOn(week, day))
		}
		sizes = append(sizes, s.sizes)
		t.Logf("week %d: %+v, limits reached on its last day: %v", week+1, s.sizes, s.limits)
	}
	t.Logf("%d messages; the reader had %d alarms, and the group %d", len(s.sales), s.file.alarms, s.group.alarms)
	if weeks >= 3*fullAfter {
		settled := sizes[fullAfter:]
		levelOf(settled[len(settled)/2:]).checkWithin(t, levelOf(settled[:len(settled)/2]))
	}
}

// shop runs the machines and the programs.
type shop struct {
	t     *testing.T
	w     *World
	hosts []*Host
	day   int

	sales []sale // The messages that their senders were told are sent.
	file  shopReader
	group shopReader

	subscription *Subscription
	position     string
	member       *Member
	taken        int // How many jobs the member has taken and not acknowledged.

	clockWrongOn int   // The last day on which a clock was wrong.
	misdated     *Host // Its folder has dates that its clock will not reach for a long time.
	sizes        shopSizes
	limits       map[string]uint64
}

type sale struct {
	text string
	day  int
}

// shopReader records what the file reader or the group has received.
type shopReader struct {
	name    string
	got     map[string]bool
	checked int // How many of the shop's sales it is known to have.
	alarms  int
}

// trouble is what goes wrong on one day.
type trouble struct {
	cutOff   *Host         // This machine is partitioned for the whole day.
	wrongAt  *Host         // This machine boots with a wrong clock.
	wrongBy  time.Duration // By how much.
	powerCut bool          // The day ends without a shutdown.
}

func newShop(t *testing.T, seed uint64) *shop {
	s := &shop{
		t: t, w: New(Config{Seed: seed, Retain: shopRetain, RetainBytes: 64 << 20, Memory: 1 << 20, Scale: shopScale}), clockWrongOn: -100,
		file: shopReader{name: "the file reader", got: map[string]bool{}}, group: shopReader{name: "the group", got: map[string]bool{}},
	}
	s.w.KeepRosters()
	s.w.Watch(s)
	for range 4 {
		s.hosts = append(s.hosts, s.w.Add(Options{Data: true}))
	}
	return s
}

// troubleOn returns the trouble of a day. The readers run at the first two machines, and the cron job beside the third.
func (s *shop) troubleOn(week, day int) (x trouble) {
	rng := s.w.Rand()
	x.powerCut = rng.IntN(10) == 0
	switch {
	case day != 3:
	case week%4 != 1:
		x.cutOff = s.hosts[(3+week-week/4)%len(s.hosts)]
	default:
		errors := []time.Duration{-shopDay / 2, shopDay / 24, 3 * shopDay, -365 * shopDay, 365 * shopDay}
		x.wrongAt = s.hosts[week/4%len(s.hosts)]
		x.wrongBy = errors[week/4%len(errors)]
	}
	return x
}

func (s *shop) runDay(x trouble) {
	midnight := s.w.Now() + shopDay
	s.open(x)
	for i := range cronRuns {
		s.trade(i)
		s.pass(cronEvery)
		if i == cronRuns/2 {
			s.stopReaders()
			s.pass(cronEvery)
		}
	}
	s.pass(idleTime)
	before := s.w.Counts.Bytes
	s.pass(idleTime)
	if x.cutOff == nil && x.wrongAt == nil {
		s.sizes.IdleBytes = max(s.sizes.IdleBytes, int(s.w.Counts.Bytes-before))
		s.file.check(s)
		s.group.check(s)
		s.measure()
	}
	s.close(x)
	s.pass(midnight - s.w.Now())
	s.day++
}

func (s *shop) open(x trouble) {
	if x.cutOff != nil {
		s.w.Partition([]int{x.cutOff.Number})
	}
	if x.wrongAt != nil {
		x.wrongAt.SetClock(x.wrongBy)
		s.clockWrongOn = s.day
	}
	for _, i := range s.w.Rand().Perm(len(s.hosts)) {
		s.hosts[i].Start()
		s.pass(s.w.between(0, openingTime/time.Duration(len(s.hosts))))
	}
	s.pass(openingTime / 2)
}

func (s *shop) close(x trouble) {
	s.stopReaders()
	if x.powerCut {
		s.w.Blackout(s.hosts...)
	}
	for _, h := range s.hosts {
		h.Stop()
		s.w.Run(time.Second)
	}
	s.w.Run(5 * time.Second)
	s.w.Heal()
	if x.wrongAt != nil {
		x.wrongAt.SetClock(0)
	}
	if x.wrongBy > shopRetain {
		s.misdated = x.wrongAt
	}
	if h := s.misdated; h != nil && s.day == s.clockWrongOn+repairDays {
		// Downtime no longer ages its messages, so the operator gives it an empty folder, as docs/reference/storage.md says.
		*h.disk = disk{rng: h.disk.rng, ordered: h.disk.ordered}
		s.misdated = nil
	}
}

// trade is one run of the cron job. Now and then a till sells, and a price changes.
func (s *shop) trade(run int) {
	s.hosts[2].RunSender(Sender{SendOnly: true, Wait: 10 * time.Second, Text: fmt.Appendf(nil, "sale %d of day %d, by cron", run, s.day)})
	till := s.hosts[run/5%len(s.hosts)]
	if run%5 != 0 {
		return
	}
	text := fmt.Sprintf("sale %d of day %d, at %s", run, s.day, till.Name)
	if _, err := till.Publish([]byte(text)); err != nil {
		s.t.Fatalf("day %d: %v", s.day, err)
	}
	s.sales = append(s.sales, sale{text, s.day})
	if _, err := till.Post(wire.Head{Topic: fmt.Sprint("price/", s.w.Rand().IntN(50))}, true, fmt.Append(nil, s.day)); err != nil {
		s.t.Fatalf("day %d: %v", s.day, err)
	}
}

// Observe implements Watcher. It records the cron job's messages.
func (s *shop) Observe(_ *World, h *Host, o *Observation) {
	if h != nil && h.sender != nil && o.Told != "" {
		if o.Told != toldSender[true] {
			s.t.Errorf("day %d: the cron job %s", s.day, o.Told)
		}
		s.sales = append(s.sales, sale{string(h.sender.Text), s.day})
	}
}

// pass lets time pass, and the readers work.
func (s *shop) pass(d time.Duration) {
	for end := s.w.Now() + d; s.w.Now() < end; {
		step := end - s.w.Now()
		if slices.ContainsFunc(s.hosts, (*Host).Alive) {
			step = min(step, time.Second)
		}
		if !s.w.Run(step) {
			s.t.Fatalf("day %d: %v", s.day, s.w.Failed())
		}
		s.readFile()
		s.work()
	}
}

func (s *shop) readFile() {
	h := s.hosts[0]
	switch {
	case !h.running():
	case s.subscription != nil:
		for _, m := range s.subscription.Take() {
			s.file.receive(s, &m, false)
		}
		s.position = s.subscription.Position()
		s.sizes.Position = max(s.sizes.Position, len(s.position))
		if len(s.position) >= longestText {
			s.t.Fatalf("day %d: the position has %d characters", s.day, len(s.position))
		}
	case s.position == "":
		s.subscription = h.subscribe(readers.Options{})
	default:
		var err error
		if s.subscription, err = h.Subscribe(s.position); err != nil {
			s.t.Fatal(err)
		}
	}
}

// work lets the group's member handle its jobs. The member runs at the first or the second machine, in turns of a day.
func (s *shop) work() {
	h := s.hosts[s.day%2]
	if !h.running() || len(s.sales) == 0 && s.member == nil && len(h.links) == 0 {
		return
	}
	if s.member == nil {
		var err error
		if s.member, err = h.Join(group.Options{Name: "billing"}); err != nil {
			s.t.Fatalf("day %d: %v", s.day, err)
		}
	}
	jobs, state := s.member.Work(s.taken)
	s.taken = len(jobs)
	for i := range jobs {
		s.group.receive(s, &jobs[i], true)
	}
	if state.Err != nil { // The program joins again, as a service does after its restart.
		s.member = nil
		s.taken = 0
	}
}

func (s *shop) stopReaders() {
	if s.subscription != nil {
		s.readFile()
		s.subscription.Close()
		s.subscription = nil
	}
	for s.member != nil && s.taken > 0 {
		s.work()
	}
	if s.member != nil {
		s.member.Leave()
		s.member = nil
	}
}

// receive records a message. A group delivers at least once, so it may repeat the jobs of the last two days: those that a member on
// the other side of a partition has handled.
func (r *shopReader) receive(s *shop, m *journal.Message, isGroup bool) {
	if m.Gap || m.Missed > 0 {
		r.alarms++
		if s.day > s.clockWrongOn+alarmDays {
			s.t.Errorf("day %d: %s gets a false alarm: gap %t, %d missed", s.day, r.name, m.Gap, m.Missed)
		}
	}
	text := string(m.Text)
	if !strings.HasPrefix(text, "sale") {
		return
	}
	isRecent := strings.Contains(text, fmt.Sprintf("day %d,", s.day)) || strings.Contains(text, fmt.Sprintf("day %d,", s.day-1))
	if r.got[text] && (!isGroup || !isRecent) {
		s.t.Fatalf("day %d: %s gets %q again; late: %t", s.day, r.name, text, m.Late)
	}
	r.got[text] = true
}

// check fails unless the reader has every sale so far.
func (r *shopReader) check(s *shop) {
	for ; r.checked < len(s.sales); r.checked++ {
		if x := s.sales[r.checked]; !r.got[x.text] {
			s.t.Fatalf("day %d: %s lacks %q", s.day, r.name, x.text)
		}
	}
}

// shopSizes holds the largest sizes of some period. Memory and Disk are those of the largest machine.
type shopSizes struct {
	Memory, Disk quantity.Bytes
	Position     int // characters
	Values       int // values in a table, with all topics of bundles and machines
	IdleBytes    int // sent on all links during idleTime
}

func (s *shop) measure() {
	s.sizes.Memory = max(s.sizes.Memory, quantity.Bytes(reachableBytes(s.hosts[s.day%len(s.hosts)].mesh)))
	for _, h := range s.hosts {
		table := h.mesh.Log().ValueTable()
		s.sizes.Disk = max(s.sizes.Disk, quantity.Bytes(h.disk.usedBytes()+h.disk.indexes.usedBytes()))
		s.sizes.Values = max(s.sizes.Values, table.Len()-table.Stats().Deletions)
		if used := h.disk.values.usedBytes(); used > 2*table.Weight()+valueFilesSlack {
			s.t.Fatalf("day %d: %s has %d bytes of files for %d bytes of values", s.day, h.Name, used, table.Weight())
		}
	}
	s.limits = s.hosts[0].Status().Tree.Limits
}

func (d *disk) usedBytes() (sum int) {
	if d == nil {
		return 0
	}
	for _, f := range d.files {
		sum += len(f.bytes)
	}
	return sum
}

// levelOf returns the largest sizes of some weeks, but the median for the position. A position swells
// for some weeks after a wrong clock, and longestText limits those peaks.
func levelOf(list []shopSizes) (level shopSizes) {
	var positions []int
	for _, s := range list {
		level = shopSizes{
			Memory: max(level.Memory, s.Memory), Disk: max(level.Disk, s.Disk),
			Values: max(level.Values, s.Values), IdleBytes: max(level.IdleBytes, s.IdleBytes),
		}
		positions = append(positions, s.Position)
	}
	slices.Sort(positions)
	level.Position = positions[len(positions)/2]
	return level
}

// checkWithin fails if a size has grown since an earlier period.
func (s shopSizes) checkWithin(t *testing.T, earlier shopSizes) {
	for name, sizes := range map[string][2]int{
		"memory": {int(earlier.Memory), int(s.Memory)}, "the disk": {int(earlier.Disk), int(s.Disk)}, "the position": {earlier.Position, s.Position},
		"the table of values": {earlier.Values, s.Values}, "the idle traffic": {earlier.IdleBytes, s.IdleBytes},
	} {
		if float64(sizes[1]) > allowedNoise*float64(sizes[0]) {
			t.Errorf("%s has grown from %d to %d", name, sizes[0], sizes[1])
		}
	}
}
