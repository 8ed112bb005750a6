package simfleet

import (
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"hearsay/lab/internal/kit/framelog"
)

// heartbeats are the frames that idle peers exchange. They change nothing that an observer could see.
var heartbeats = []string{"PING", "PONG", "ROOT"}

// Observe attaches an observer to a fleet whose virtual time advances only in Sleep. From then on, the fleet logs its
// frames (see Frames), calls instant after each simulated instant in which something happened, and calls spans with a
// copy of each trace span. Observing does not change the simulation. Call Observe before the first peer starts. The
// function instant may query the fleet, but must not change it.
func (f *Fleet) Observe(instant func(), spans func(*tracepb.ResourceSpans)) {
	f.keepFrames()
	f.frames.Await(framelog.Filter{Skip: heartbeats})
	f.instant = instant
	// An observer makes the fleet collect spans more often. Hold them back from the fleet's usual receiver until the
	// normal collection time. Otherwise a scenario that waits for spans would end earlier when it is observed.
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

// run advances the simulation by d. If looked is true, the fleet has just collected spans. The caller must hold mu, which run
// releases while it calls the observer.
func (f *Fleet) run(d time.Duration, looked bool) {
	if f.instant == nil {
		f.world.Run(d)
		return
	}
	f.show() // show the effects of the caller's actions since time last advanced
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
