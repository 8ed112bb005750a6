package readers

const (
	// sharedAhead is how many messages the readers of one Set have room for together, which is 9 MiB
	// without payloads. When it runs short, queues are shorter, and further messages wait in the log.
	sharedAhead = 32 * ReadAhead
	// roomShare is the part of the free room that one queue may take. So about 12 readers can have full queues.
	roomShare = 8
	// minAhead is the length that a queue may always have.
	minAhead = 8
	// minPage is the fewest messages for which a block is read from disk.
	minPage = 32
	// shortBytes is the payload that a shortened queue may have for each message of its length.
	shortBytes = 512
	// pageQueues estimates the size of a reader's page from disk, measured in its queues.
	pageQueues = 3
)

// room is the memory that the readers of a Set share. Only the event loop accesses it.
type room struct {
	used int // used is the sum of Reader.share.

	// contended means that a shortened queue has become full. The idle readers must then be filled,
	// because that frees their buffers.
	contended bool
}

// limits returns at how many messages and bytes the queue is full.
func (r *Reader) limits() (count, bytes int) {
	if r.room != nil {
		if count := (sharedAhead - r.room.used + r.share) / roomShare; count < ReadAhead {
			count = max(count, minAhead)
			return count, count * shortBytes
		}
	}
	return ReadAhead, readAheadBytes
}

// shrink frees the unused buffers that are much longer than limit, and limits what the cursor holds.
func (r *Reader) shrink(limit int) {
	if limit == ReadAhead {
		r.cursor.Economize(0)
		return
	}
	r.cursor.Economize(max(2*limit, minPage))
	r.freeAbove(2 * limit)
}

func (r *Reader) freeAbove(capacity int) {
	if len(r.queue) == 0 && cap(r.queue) > capacity {
		r.queue = nil
	}
	if cap(r.spare) > capacity {
		r.spare = nil
	}
}

// account records the reader's share of the room after a Fill with the given limit.
func (r *Reader) account(limit int, becameFull bool) {
	if r.room == nil {
		return
	}
	if limit < ReadAhead {
		r.room.contended = r.room.contended || becameFull
		if idle := len(r.queue) == 0 && r.batchCap == 0; idle {
			r.freeAbove(minAhead)
		}
	}
	share := cap(r.queue) + cap(r.spare) + r.batchCap
	if r.cursor.ReadsFiles() {
		share += pageQueues * limit
	}
	r.room.used += share - r.share
	r.share = share
}
