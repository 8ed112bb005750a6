package loss

import "time"

// Log is what this package asks of a peer's log. It is handed to each call that needs it, and never kept.
type Log interface {
	// Publisher finds a publisher that the log has not forgotten.
	Publisher(id uint64) (Publisher, bool)
	// Publishers yields all of those, in an order that depends on nothing but the events so far.
	Publishers(yield func(Publisher) bool)
	// HoldsLast reports whether the log still holds the last message that came of one of them.
	HoldsLast(p Publisher) bool
}

// Publisher is a copy of what the log knows of one run of a publisher.
type Publisher struct {
	ID        uint64        // the hash of its origin
	Slot      int           // the log's own index for it
	Own       bool          // it is this peer
	Last      uint64        // the number of the last message that came; 0 if none did
	Published time.Duration // when that message was published
	Lost      uint64        // the broadcast has given up the messages up to this one that have not come
	LostAt    time.Duration // when those were published, at the latest
	Claim     *Claim        // what neighbors have announced; the log keeps it for this package
}

// Forgotten is the log's handle for a publisher that it has forgotten. Each reader gets it back once, and counts what it had
// not read of that publisher.
type Forgotten interface {
	// Final is the publisher as it was when it was forgotten.
	Final() Publisher
}

// Reader is what a Cursor asks of the reader that holds it.
type Reader interface {
	// ReadsOwn reports whether the reader gets the messages of its own peer too.
	ReadsOwn() bool
	// MissRest has the reader count what it has not read of a forgotten publisher, by Cursor.Miss.
	MissRest(Forgotten)
	// Mark has the reader's position keep a number under a key, so that the reader is not told of the same loss twice.
	Mark(key, seq uint64, published time.Duration)
}
