package probe

import (
	"context"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/wire"
)

// askRelease finds out whether a peer's release is recent enough for a link. A peer shows that only
// after a WELCOME. So the doctor connects as a send-only peer, which takes no slot and is no neighbor.
func (r *run) askRelease(ctx context.Context, p doctor.Peer) wire.Support {
	t, _ := r.greet(ctx, &p, r.hello(wire.PurposeLink, r.ownPort(), wire.Slots{}))
	if t == nil {
		return wire.SupportUnknown
	}
	defer t.close()
	if verdict, _ := t.read(); verdict.Verb != wire.VerbWelcome {
		return wire.SupportUnknown
	}
	// A peer that sends no capabilities reveals that with its PONG.
	t.write(wire.AppendClose(wire.AppendPing(nil, wire.Ping{Nonce: 1}), wire.Close{Reason: wire.ReasonProbed}))
	rest, _ := t.rest()
	return wire.PeekSupport(rest)
}
