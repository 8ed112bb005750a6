package sim

import (
	"math"
	"strings"

	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

// JudgeTransient adds a checking reader of transient messages to every peer that starts from now on.
func (w *World) JudgeTransient() { w.readsTransient = true }

// PostTransient is like Post, but sends a transient message. If the topic is empty, the message has only a text.
func (h *Host) PostTransient(head wire.Head, keep bool, text []byte) (seq uint64, err error) {
	post := outbox.Post{Text: text}
	if head.Topic != "" {
		post = postOf(&head, keep, text)
	}
	post.Transient = true
	r, err := h.publisher.send(post)
	return r.Seq, err
}

// readTransient hands the judge the host's new transient messages.
func (h *Host) readTransient() {
	if !h.w.readsTransient || h.sender != nil {
		return
	}
	log := h.mesh.Log()
	if h.chatReader == nil {
		h.chatReader = new(log.Tail(false))
		h.chatReader.Transient()
	}
	for _, m := range log.Read(h.chatReader, nil, math.MaxInt) {
		if m.Transient {
			h.judge.NoteTransientRead(&m)
		}
	}
}

// TransientOrigin is the origin of the transient messages that the peer publishes in its present run.
func (h *Host) TransientOrigin() wire.Origin { return h.mesh.TransientSelf() }

// showTransient reports to the watchers the transient messages that the peer has received. It skips the internal topics
// under $hearsay/.
func (h *Host) showTransient() {
	lane := h.mesh.Log().Lane()
	if lane == nil || len(h.w.watch) == 0 {
		return
	}
	if h.laneReader == nil {
		h.laneReader = new(lane.Delivered(false))
		h.laneReader.Raw()
	}
	for _, m := range lane.Read(h.laneReader, nil, math.MaxInt) {
		if !strings.HasPrefix(m.Topic, "$hearsay/") {
			h.w.observe(h, &Observation{Transient: &m})
		}
	}
}
