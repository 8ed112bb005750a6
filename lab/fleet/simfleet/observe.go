package simfleet

import (
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"hearsay/lab/internal/framelog"
)

// heartbeats are the frames that peers exchange at rest. They change nothing that an observer could see.
var heartbeats = []string{"PING", "PONG", "ROOT"}

// Observe has a fleet whose time passes in Sleep keep its Frames, and call instant whenever something has happened. Spans gets
// a copy of each span. The run stays the same. Call it before the first peer starts; instant may only ask the fleet.
func (f *Fleet) Observe(instant func(), spans func(*tracepb.ResourceSpans)) {
	f.keepFrames()
	f.frames.Await(framelog.Filter{Skip: heartbeats})
	f.instant = instant
	// The fleet's own receiver gets spans no sooner than without an observer: a scenario that waits for them would end earlier.
	first := f.spans.tell
	var withheld []*tracepb.ResourceSpans
	f.spans.tell = func(rs *tracepb.ResourceSpans) {
		spans(proto.CloneOf(rs))
		withheld = append(withheld, rs)
	}
	f.release = func() {
		for _, rs := range withheld {
			if first != nil {
				first(rs)
			}
		}
		withheld = nil
	}
}

// run lets d pass. Looked says that the fleet has just collected spans. The caller holds mu, which is released while an observer looks.
func (f *Fleet) run(d time.Duration, looked bool) {
	if f.instant == nil {
		f.world.Run(d)
		return
	}
	f.show() // what the caller did since time last passed
	if looked {
		f.mu.Unlock()
		f.release()
		f.mu.Lock()
	}
	for end := f.world.Now() + d; ; {
		f.news = false
		f.runInstant(end)
		if f.frames.HasArrived() || f.news {
			f.show()
		}
		if f.world.Now() >= end || f.broken() != nil {
			return
		}
	}
}

func (f *Fleet) show() {
	f.look()
	f.mu.Unlock()
	defer f.mu.Lock()
	f.tell()
	f.instant()
}
