package probe

import (
	"bytes"
	"context"

	"hearsay/peer/internal/doctor"
	"hearsay/peer/wire"
)

// askOlder finds out whether a peer of the first release can dial back, and returns the peers that it names.
//
// Such a peer dials the doctor by itself if it has heard it and lacks links. Otherwise it dials back only for a link. So the doctor
// asks for one, and leaves after one round trip. It never answers with HELLO, so it stays a guest, for which no link is given up.
func (r *run) askOlder(ctx context.Context, p *doctor.Peer) (named []wire.Candidate) {
	p.BackPort = r.ownPort()
	p.Doubtful = r.standsIn()
	if r.calls.has(p.ID) {
		p.DialBack = doctor.Yes
		p.HearsUs = doctor.Yes
		return nil
	}
	if p.Local && (p.By == doctor.ByAnnouncement || p.By == doctor.ByLocal) {
		return nil // its dial-back says nothing of the network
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

// shuffled returns the candidates of the SHUFFLEREPLY among frames.
func shuffled(frames []byte) []wire.Candidate {
	for line := range bytes.Lines(frames) {
		var f wire.Frame
		if used, _ := wire.Decode(line, &f); used > 0 && f.Verb == wire.VerbShuffleReply {
			return f.Control.(*wire.ShuffleReply).Candidates
		}
	}
	return nil
}
