package sim

import (
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// hostJudge records what one host's peer has received and delivered, and decides what is expected of that peer.
// A run is the life of a peer from one start to the following end.
type hostJudge struct {
	host *Host

	origin int            // The index of the current run in the ledger.
	heard  []hearing      // What the current run has delivered, indexed by the publisher's number in the ledger.
	reader journal.Reader // The judge reads the peer's deliveries with this reader.

	turns        int           // The number of turns that the judge has checked.
	linksChanged bool          // A link has come up or gone down since the last check of the links.
	linkedUntil  time.Duration // When a link last went down. It is negative if none has in this run.
	subscribed   bool          // A Reader has subscribed during this run.

	longestTransit time.Duration // The longest network delay of any data that the host has read from a connection.

	// The following maps are nil unless World.NoteArrivals was called.
	arrivals map[sentMessage]time.Duration // When this run last received each message.
	toldBy   map[wire.Conn]bool            // The connections on which this run has received high-water marks.

	disk      hostDiskJudge
	waits     hostWaitJudge
	values    hostValueJudge
	transient hostTransientJudge
}

// hostDiskJudge records what a host's disk must hold, and checks the disk across restarts, damage and power cuts.
type hostDiskJudge struct {
	host *Host

	stored  holdings  // The messages that any run of the host has found in its data folder.
	ended   uint32    // The last run whose end noteEnd has recorded.
	vouched []wire.ID // The peer IDs of the host's earlier runs that had time to save their clock readings to this disk.
	erased  bool      // A fault has deleted a file from the disk.

	firstError  time.Duration // The error of the wall clock at the host's first start.
	lastError   time.Duration // The error of the wall clock at the host's latest start.
	misdated    bool          // The wall clock has jumped so far that saved messages may seem expired or new.
	clockWasSet bool          // The wall clock was set while the peer ran, since its latest start.
}

// hostWaitJudge checks the result of a program's wait for copies, for a catch-up or for a handover.
type hostWaitJudge struct {
	host *Host
}

// hostValueJudge checks the kept values that programs read at one host.
type hostValueJudge struct {
	host         *Host
	valueReaders []*valueReader // The readers of the current run.
}

// hostTransientJudge checks the transient messages that a program reads at one host.
type hostTransientJudge struct {
	host       *Host
	chatReader *chatReader // The reader of the current run, or nil.
}

func newHostJudge(h *Host) hostJudge {
	return hostJudge{
		host:      h,
		disk:      hostDiskJudge{host: h},
		waits:     hostWaitJudge{host: h},
		values:    hostValueJudge{host: h},
		transient: hostTransientJudge{host: h},
	}
}
