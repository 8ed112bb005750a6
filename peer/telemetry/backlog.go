package telemetry

import (
	"errors"
	"sync"
	"sync/atomic"
)

// The bounds of the encoded spans that wait for the collector. When one is reached, the oldest spans of that kind are
// dropped and counted. A span takes 300 to 500 bytes.
const (
	// messageBacklog holds a cut of 30 seconds at 1,000 messages a second.
	messageBacklog = 16 << 20
	// meshBacklog is for discovery and healing. It is separate, so that messages cannot push those out.
	meshBacklog = 2 << 20
	// requestBytes is the size at which a request takes no more spans. A collector refuses more than 4 MiB.
	requestBytes = 512 << 10
)

var errBacklogFull = errors.New("too many spans wait for the collector; see that it runs and can be reached, or lower " + traceLimitName)

// encodedSpans are spans, one behind the other, as the field of ScopeSpans that holds them.
type encodedSpans struct {
	data []byte
	n    int
}

// backlog is a bounded queue of spans that the collector has not taken yet. Any goroutine may use it.
type backlog struct {
	limit  int           // in bytes
	ready  chan struct{} // signalled when spans are added
	report *reporter
	bytes  atomic.Int64 // written with mu held; the event loop reads it without

	mu      sync.Mutex
	waiting []encodedSpans // the oldest first
}

// put adds spans, and drops the oldest if there is no room. It keeps s.data.
func (b *backlog) put(s encodedSpans) {
	dropped := 0
	b.mu.Lock()
	b.waiting = append(b.waiting, s)
	b.bytes.Add(int64(len(s.data)))
	for b.bytes.Load() > int64(b.limit) {
		dropped += b.pop().n
	}
	b.mu.Unlock()
	if dropped > 0 {
		b.report.failed("traces", dropped, errBacklogFull)
	}
	signal(b.ready)
}

// pop removes the oldest spans. The caller holds mu.
func (b *backlog) pop() encodedSpans {
	s := b.waiting[0]
	b.waiting[0] = encodedSpans{}
	b.waiting = b.waiting[1:]
	b.bytes.Add(-int64(len(s.data)))
	return s
}

// fill moves the oldest spans into a request, while that stays within most spans and requestBytes. An empty request
// takes the first batch whatever its size.
func (b *backlog) fill(request *encodedSpans, most int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for len(b.waiting) > 0 {
		next := b.waiting[0]
		fits := request.n+next.n <= most && len(request.data)+len(next.data) <= requestBytes
		if request.n > 0 && !fits {
			return
		}
		b.pop()
		request.data = append(request.data, next.data...)
		request.n += next.n
	}
}

func (b *backlog) empty() bool { return b.bytes.Load() == 0 }

// halfFull reports whether new traces should wait, so that those that have begun still find room.
func (b *backlog) halfFull() bool { return b.bytes.Load() > int64(b.limit/2) }
