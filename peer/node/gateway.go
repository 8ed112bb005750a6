package node

import (
	"cmp"
	"context"
	"iter"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/group"
	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/send/outbox"
	"hearsay/peer/internal/shell/gateway"
	"hearsay/peer/internal/shell/loop"
)

func init() {
	gateway.Open = func(n gateway.Node) *gateway.Core { return n.(*Node).core() }
}

func (n *Node) core() *gateway.Core {
	return &gateway.Core{
		Loop: n.shell.Loop, Sender: n.sender, Await: n.awaitEach, SkipsNeighbor: n.skipsNeighbor, SyncValues: n.folder.SyncValues,
		Folder: n.cfg.Data, Interfaces: n.cfg.Interfaces, SetBytes: cmp.Or(n.cfg.RetainBytes64, DefaultRetainBytes),
		Log: n.shell.Mesh.Log(), WithReader: n.reading.withReader, FillAll: n.reading.subscriptions.StopSparing, SetOverlay: n.reading.setOverlay,
		ConfirmStride: confirmStride,
		Wake:          func(f gateway.Feed) { f.(*Feed).sub.reader.Wake() },
		Losses:        lossesOf, CountLoss: n.reading.losses.add, LossesCounted: n.reading.losses.total, Readiness: n.readiness,
		OpenValues: n.reading.openValues, Copies: n.reading.copies,
		ResumeAlone: n.resumeAlone,
		Linger:      func() { n.lingering.allowed.Store(true) },
		AdmitClient: n.admitClient, CheckDoors: n.checkDoors, Confine: n.confine,
		Join: n.joinOnceLoaded, WithMember: withMember, Crashes: func(w gateway.Worker) map[int]int { return w.(*Worker).crashes },
		CountExpired: func() { n.reading.expiredInTransit.Add(1) },
	}
}

func (n *Node) awaitEach(ctx context.Context, receipts iter.Seq[gateway.Receipt]) (unconfirmed bool, err error) {
	return n.await(ctx, func(yield func(outbox.Receipt) bool) {
		receipts(func(r gateway.Receipt) bool { return yield(r.(*Receipt).inOutbox()) })
	})
}

func (n *Node) readiness(ctx context.Context) (gateway.Readiness, error) {
	return loop.Ask(ctx, n.shell.Loop, func(now time.Time) gateway.Readiness {
		m := n.shell.Mesh.Status(now)
		return gateway.Readiness{Ready: m.Ready, Stopping: n.shell.Leaving(), Links: len(m.Links), AloneMS: aloneMS(n.monitor, now)}
	})
}

func (n *Node) resumeAlone(now time.Time) {
	if n.shell.Mesh.ResumeAlone(now) {
		n.services.presence.state.EndSearch()
	}
}

func (n *Node) joinOnceLoaded(ctx context.Context, options group.Options) (gateway.Worker, error) {
	isLoading := func() bool { return n.shell.Mesh.ValueState() == journal.ValuesLoading }
	return n.join(ctx, GroupOptions(options), isLoading)
}

func lossesOf(source gateway.Feed) (lost readers.Losses) {
	switch source := source.(type) {
	case *Feed:
		source.sub.mu.Lock()
		defer source.sub.mu.Unlock()
		lost = source.sub.reader.Losses()
	case *Worker:
		source.mu.Lock()
		defer source.mu.Unlock()
		lost = source.state.Lost
	}
	lost.Transient = 0
	return lost
}

func withMember(worker gateway.Worker, use func(*group.Member)) {
	w := worker.(*Worker)
	w.takeConfirmed(w.shell.Now())
	use(w.member)
}

func (r *reading) withReader(f gateway.Feed, use func(*readers.Reader)) {
	s := f.(*Feed).sub
	r.fill(s)
	s.mu.Lock()
	defer s.mu.Unlock()
	use(s.reader)
}

func (r *reading) setOverlay(o gateway.Overlay) {
	r.overlay = o
	r.subscriptions.StopSparing()
	for _, s := range r.subscriptions.All() {
		r.amend(s, &readers.Options{})
	}
}
