package probe

import (
	"bytes"
	"context"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/wire"
)

// askOlder tests whether a peer of the first release, which has no dial-back request, can connect
// to this machine. It returns the other peers that this peer reports.
//
// Such a peer may already have dialled the doctor, if it has heard the doctor's announcement and
// needs more links. Otherwise it dials back only after a link request. So the doctor requests a
// link, and leaves after one round trip. It never answers the dial-back with HELLO. The peer
// therefore sees a client that accepts no links, and does not drop a neighbor to make room for it.
func (r *run) askOlder(ctx context.Context, p *doctor.Peer) (named []wire.Candidate) {
	p.BackPort = r.ownPort()
	p.Doubtful = r.usesOtherPort()
	if r.calls.has(p.ID) {
		p.DialBack = doctor.Yes
		p.HearsUs = doctor.Yes
		return nil
	}
	if p.Local && (p.By == doctor.ByAnnouncement || p.By == doctor.ByLocal) {
		return nil // a dial-back from the same machine does not test the network
	}
	again := *p
	t, _ := r.greet(ctx, &again, r.hello(wire.PurposeLink, p.BackPort, wire.Slots{Links: 1, Serve: 1}))
	if t == nil {
		return nil
	}
	defer t.close()
	switch verdict, _ := t.read(); verdict.Verb {
	case wire.VerbRefer:
		named = verdict.Control.(*wire.Refer).Candidates
	case wire.VerbWelcome:
		t.write(wire.AppendClose(wire.AppendShuffle(nil, wire.Shuffle{}), wire.Close{Reason: wire.ReasonGoodbye}))
		rest, _ := t.rest()
		named = shuffled(rest)
	default:
		return nil
	}
	p.DialBack = result(r.calls.wait(ctx, p.ID, doctor.DialBackFor))
	return named
}

// shuffled returns the candidates in the first SHUFFLEREPLY frame in frames.
func shuffled(frames []byte) []wire.Candidate {
	for line := range bytes.Lines(frames) {
		var f wire.Frame
		if used, _ := wire.Decode(line, &f); used > 0 && f.Verb == wire.VerbShuffleReply {
			return f.Control.(*wire.ShuffleReply).Candidates
		}
	}
	return nil
}
