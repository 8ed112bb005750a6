package sim

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/mesh"
	"hearsay/internal/core/peer"
	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
	"hearsay/internal/quantity"
	"hearsay/lab/internal/sim/internal/judge"
)

// Host is a machine with one peer, which may be started many times. Each run has an ID of its own.
type Host struct {
	w          *World
	peer       *peer.Peer
	mesh       *mesh.Mesh // peer.Mesh
	Number     int        // from 1
	group      int
	alive      bool
	paused     bool
	stopping   bool
	down       bool // it said goodbye
	wasRewound bool // it was once reverted to a snapshot with its memory
	firewalled bool // nobody can dial it
	gone       bool // the whole machine is: nothing answers for it
	run        uint32
	speed      float64
	skew       time.Duration // what its clock had gained by skewAt
	skewAt     int64         // when speed began

	Name      string
	peerName  string // The name of the peer's present run.
	givenName string // See Rename.
	id        wire.ID
	origin    wire.Origin // of this run's messages

	mayLackRecord bool // See nextName.

	options Options
	turns   int   // how many turns are in progress; an observer can start one within another
	wakeAt  int64 // of the earliest evWake in the queue; 0 is none
	ends    []end
	dials   []*dial
	slow    []wire.Conn // connections to be given up for what is queued on them
	wet     []*pipe     // with something to read, while paused
	backlog []*dial     // accepted by the kernel, while paused
	inbox   []*datagram // kept by the kernel, while paused
	answers []*dial     // ends of dials, while paused
	lookups int         // of the join list, while paused
	links   []linked    // as the core's Up and Down have it
	met     []wire.ID   // former neighbors, each once

	deliveries   journal.Reader  // reads what the peer delivers, for the judge
	valueReaders []*valueReader  // of this run; nil unless values are judged
	chatReader   *journal.Reader // of transient messages, for the judge; nil unless they are judged
	subscribed   bool            // a Reader has subscribed during this run

	laneReader *journal.Reader // of transient messages, for those that watch; nil until there are any
	attendance *attendance     // nil until this run has to do with presence
	workers    []*Worker       // those that have not ended, oldest first

	site       *Host    // whose place in the network it has: itself, unless it is a sender's machine
	beside     []*Host  // the machines of senders that have this one as their site
	sender     *sending // nil for a long-running peer
	subs       readers.Set[*Subscription]
	clockError time.Duration // of its wall clock
	startError time.Duration // what that was when this run started; it is a part of skew

	uplink, downlink line

	disk *disk // nil if it has none

	storage   hostStorage
	publisher hostPublisher
	judge     *judge.Host
}

// Options are what one peer differs in from the others.
type Options struct {
	Links, Serve int  // 0: as the World's Config says
	History      bool // ask for what was said before it started
	Firewalled   bool // nobody can dial it: a siphoner
	Join         []int
	Data         bool // it has a disk, and saves messages
	Unlisted     bool // It writes no record, even if the World keeps rosters.

	// Retain and RetainBytes are its own limits; 0 is the World's.
	Retain      time.Duration
	RetainBytes quantity.Bytes
}

// end is our end of a connection: the pipe that we write to.
type end struct {
	conn wire.Conn
	out  *pipe
}

// linked is a link that the core has told us of.
type linked struct {
	conn wire.Conn
	id   wire.ID
	out  bool
}

// ID is the peer's, of its present run.
func (h *Host) ID() wire.ID { return h.id }

// Alive reports whether the peer runs; it may be paused.
func (h *Host) Alive() bool { return h.alive }

func (h *Host) Paused() bool { return h.paused }

// Stopping reports whether the peer hands on what it has, and ends then.
func (h *Host) Stopping() bool { return h.stopping }

func (h *Host) running() bool { return h.alive && !h.paused }

func (h *Host) Addr() netip.AddrPort { return addrOf(h.Number) }

// Status is what the peer would tell of itself.
func (h *Host) Status() mesh.Status { return h.mesh.Status(h.local()) }

// Degree is how many links it has, out and in.
func (h *Host) Degree() (out, in int) {
	for _, l := range h.links {
		if l.out {
			out++
		} else {
			in++
		}
	}
	return out, in
}

// LinkedTo reports whether the host's peer has a link to another's.
func (h *Host) LinkedTo(far *Host) bool {
	return slices.ContainsFunc(h.links, func(l linked) bool { return l.id == far.id })
}

// slots are how many links a peer opens and serves.
func (w *World) slots(h *Host) (links, serve int) {
	return cmp.Or(h.options.Links, w.cfg.Links), cmp.Or(h.options.Serve, w.cfg.Serve)
}

func addrOf(number int) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, byte(number >> 16), byte(number >> 8), byte(number)}), wire.MinPort)
}

// hostAt is the host that listens at an address, or nil.
func (w *World) hostAt(addr netip.AddrPort) *Host {
	if !addr.Addr().Is4() || addr.Port() != wire.MinPort {
		return nil
	}
	b := addr.Addr().As4()
	n := int(b[1])<<16 | int(b[2])<<8 | int(b[3])
	if b[0] != 10 || n < 1 || n > len(w.hosts) {
		return nil
	}
	return w.hosts[n-1]
}

// Add makes a host, whose peer is not started yet.
func (w *World) Add(o Options) *Host {
	h := &Host{Number: len(w.hosts) + 1, w: w, options: o, speed: 1, firewalled: o.Firewalled}
	h.Name = fmt.Sprintf("peer-%d", h.Number)
	h.site = h
	h.storage.host = h
	h.publisher.host = h
	if o.Data {
		h.addDisk()
	}
	h.introduce()
	w.hosts, w.ignores = append(w.hosts, h), append(w.ignores, 0)
	return h
}

func (h *Host) local() time.Time {
	if h.speed == 1 {
		return epoch.Add(h.skew + time.Duration(h.w.now))
	}
	return epoch.Add(h.skew + time.Duration(h.skewAt) + time.Duration(float64(h.w.now-h.skewAt)*h.speed))
}

// global is when the host's clock will show t.
func (h *Host) global(t time.Time) int64 {
	d := t.Sub(epoch) - h.skew
	if h.speed == 1 {
		return int64(d)
	}
	return h.skewAt + int64(float64(int64(d)-h.skewAt)/h.speed) + 1
}

func (h *Host) Start() {
	if h.stopping {
		h.Resume() // A paused peer must run to say goodbye.
	}
	if h.stopping {
		h.leave()
	}
	if h.alive {
		return
	}
	w := h.w
	h.run++
	h.alive, h.paused, h.gone, h.down = true, false, false, false
	h.wakeAt = 0
	h.ends, h.dials, h.slow, h.links, h.met = nil, nil, nil, nil, nil
	h.wet, h.backlog, h.inbox, h.answers, h.lookups = nil, nil, nil, nil, 0
	h.subscribed = false
	h.skew += h.clockError - h.startError
	h.startError = h.clockError
	rng := rand.New(rand.NewPCG(w.cfg.Seed+uint64(h.run)<<32, uint64(h.Number)))
	h.id = wire.NewID(rng)
	h.peerName = h.nextName()
	c := mesh.Config{
		ID: h.id, Epoch: epochOf(uint64(h.run), h.isVisitor()), Name: h.peerName, Port: h.Addr().Port(),
		Join:   w.cfg.Join || h.options.Join != nil,
		Retain: h.retain(), RetainBytes: h.memory(), History: h.options.History, Flood: w.cfg.Flood,
		SendOnly: h.sendOnly(), ShortLived: h.sender != nil && h.sender.ShortLived,
	}
	c.LaneBytes = h.laneBytes()
	if h.outgrowsMemory() {
		c.DiskBytes = int64(h.retainBytes())
	}
	c.Links, c.Serve = w.slots(h)
	if w.cfg.Sampled {
		c.Clock = fmt.Sprint(h.skew, h.speed)
		c.Sample = func(wire.Context, wire.TraceID) bool { return true }
	}
	h.reuseEpoch(&c)
	h.origin = wire.NewOrigin(c.ID, c.Epoch)
	h.judge.NoteStart(judge.Start{Name: h.Name, PeerName: h.peerName, Origin: h.origin, ClockError: h.clockError, HasRoster: h.keepsRoster()}, peerAnswers{h})
	w.Ledger.copyRun(h)
	h.mesh = mesh.New(c, h.local(), rng)
	if h.needsRoomForGroup() {
		h.mesh.Log().ValueTable().SetLimits(leastBytes, 0)
	}
	if w.cfg.Scale > 0 {
		h.mesh.ScaleTables(w.cfg.Scale)
	}
	if w.cfg.Limits > 0 {
		h.mesh.ShrinkLimits(w.cfg.Limits)
	}
	h.deliveries = h.mesh.Log().Tail(false)
	h.deliveries.Raw()
	h.valueReaders = nil
	h.chatReader = nil
	h.laneReader = nil
	if w.hasGroup {
		w.watchReach()
	}
	keys := outbox.NewKeys(w.keySeed)
	if h.disk != nil {
		h.storage.restore(&keys)
	}
	h.assemble(keys)
	h.startPresence()
	h.planResumeAlone()
	w.note(h, "start")
	h.perform()
	h.publisher.retryOrders()
	if w.users != nil {
		w.users.reconnect(h)
	}
}

// free lets go of the state of a peer that has ended.
func (h *Host) free() {
	h.mesh = nil
	h.publisher.out = nil
	h.peer = nil
	h.judge.NoteFreed()
	h.deliveries = journal.Reader{}
	h.laneReader = nil
}

// readMessages hands the judge what the peer has delivered.
func (h *Host) readMessages() {
	w := h.w
	read := h.mesh.Log().Read(&h.deliveries, w.read[:0], math.MaxInt)
	w.read = nil // a watcher may have a peer publish
	for i := range read {
		h.reportDelivery(&read[i])
	}
	w.read = read
}

// arm has the peer woken at its deadline.
func (h *Host) arm() {
	d := h.peer.Deadline()
	if d.IsZero() || h.down {
		return
	}
	at := max(h.global(d), h.w.now)
	if h.wakeAt != 0 && h.wakeAt <= at {
		return
	}
	h.wakeAt = at
	e := h.w.queue.push(at, evWake)
	e.host, e.run = h, h.run
}

// wake lets time pass for the peer, if it is its time.
func (h *Host) wake(at int64) {
	if at != h.wakeAt || !h.running() {
		return // an earlier one came before it
	}
	h.wakeAt = 0
	if d := h.peer.Deadline(); d.IsZero() || h.global(d) > h.w.now {
		h.arm()
		return
	}
	h.w.Counts.Events++
	h.perform()
}

func (h *Host) performOverlay(o *overlay.Effect) {
	switch o.Action {
	case overlay.Dial:
		h.w.dial(h, o.Conn, o.Addr)
	case overlay.Send:
		h.write(o.Conn, o.Frame)
	case overlay.Hangup:
		h.end(o.Conn, wire.ReasonEOF)
	case overlay.Up:
		h.links = append(h.links, linked{o.Conn, o.Link.ID, o.Link.Out})
		h.judge.NoteLinkUp(o.Conn, o.Link.ID, o.Link.Out)
	case overlay.Down:
		h.links = slices.DeleteFunc(h.links, func(l linked) bool { return l.conn == o.Conn })
		h.judge.NoteLinkDown(o.Conn)
		if o.Link.Out && h.local().Sub(o.Link.Since) >= time.Second && !h.Met(o.Link.ID) {
			h.met = append(h.met, o.Link.ID)
		}
	case overlay.Resolve:
		w := h.w
		e := w.queue.push(w.now+int64(w.between(w.cfg.Latency.Min, 4*w.cfg.Latency.Max)), evResolved)
		e.host, e.run = h, h.run
	}
	if len(h.w.watch) > 0 && (o.Action == overlay.Up || o.Action == overlay.Down) {
		h.w.observe(h, &Observation{Link: o})
	}
}

// Met reports whether this run of the peer had a link to another for a second or more, which has ended. Only the side
// that dialled knows that both wanted the link.
func (h *Host) Met(id wire.ID) bool { return slices.Contains(h.met, id) }

// pipe is where the peer writes for conn, or nil if the connection has ended.
func (h *Host) pipe(conn wire.Conn) *pipe {
	for i := range h.ends {
		if h.ends[i].conn == conn {
			return h.ends[i].out
		}
	}
	return nil
}

func (h *Host) write(conn wire.Conn, frame []byte) {
	p := h.pipe(conn)
	if p == nil {
		return // it ended in this very turn
	}
	h.w.digestFrame(h, frame)
	p.push(h.w, frame, "")
	if p.bytes > hardMark+kernelBytes && !slices.Contains(h.slow, conn) {
		h.slow = append(h.slow, conn)
	}
}

// end closes our end of a connection, or gives up a dial.
func (h *Host) end(conn wire.Conn, how wire.Reason) {
	if i := slices.IndexFunc(h.dials, func(d *dial) bool { return d.conn == conn }); i >= 0 {
		h.dials = slices.Delete(h.dials, i, i+1)
		return
	}
	if p := h.take(conn); p != nil {
		p.push(h.w, nil, how)
		p.back.kill()
	}
}

// take forgets our end of a connection, and returns it, or nil if it has ended.
func (h *Host) take(conn wire.Conn) *pipe {
	i := slices.IndexFunc(h.ends, func(e end) bool { return e.conn == conn })
	if i < 0 {
		return nil
	}
	p := h.ends[i].out
	h.ends = slices.Delete(h.ends, i, i+1)
	return p
}

// closed tells the peer that a connection has ended at the other end.
func (h *Host) closed(conn wire.Conn, reason wire.Reason) {
	if p := h.take(conn); p != nil {
		p.kill()
		h.w.Counts.Events++
		h.mesh.Closed(h.local(), conn, reason)
		h.perform()
	}
}

// receive hands the peer what was read from a pipe: frames, or a piece of one.
func (h *Host) receive(p *pipe, b []byte) {
	w := h.w
	if len(p.partial) > 0 {
		p.partial = append(p.partial, b...)
		b = p.partial
	}
	before, now := h.mesh.Received(), h.local()
	used, err := h.mesh.Receive(now, p.toConn, b, now)
	if err != nil {
		w.violate("frame", fmt.Sprintf("%s got from %s what it cannot read: %v", h.Name, p.from.Name, err))
		return
	}
	if h.mesh.Forged() {
		h.renew()
	}
	p.countTraffic(h.judge.NoteFrames(&p.stream, p.toConn, b[:used]))
	for _, r := range h.valueReaders {
		r.judge.NoteServer(p.from.judge, h.mesh.ValueStats().Received)
	}
	got := h.mesh.Received()
	w.Counts.Events += got.Frames - before.Frames
	w.Counts.Frames += got.Frames - before.Frames
	w.Counts.History += got.History - before.History
	w.Counts.Copies += got.Messages - before.Messages - (got.History - before.History)
	p.partial = append(p.partial[:0], b[used:]...)
}
