package mqtt

import (
	"context"
	"slices"
	"sync"
	"time"

	"hearsay/peer/internal/format/parts"
	"hearsay/peer/mqtt/internal/gate"
	"hearsay/peer/node"
)

// A large payload is sent one part at a time, and no client waits for memory to do so. If there is
// room, the server copies the parts, so that a slow client gets them even after the log has dropped
// them. Otherwise it reads each part from the log when the client is ready for it.

const (
	// maxPayloadCopies limits the copies of the large payloads that clients are receiving. It is
	// raised to hold two packets of the maximum size.
	maxPayloadCopies = 32 << 20
	// maxCopiesWithDisk is how far the copies may fill that room for a payload whose parts stay on disk.
	// Its copy only saves reads if many clients get it.
	maxCopiesWithDisk = 8 << 20
	// slowAfter is how long a delivery may take before a new one can take the room of its copy.
	slowAfter = time.Second
)

// payloadStore opens the payloads that were published in parts.
type payloadStore struct {
	gate  *gate.Gate
	ctx   context.Context // the server's context, since several clients share a search for parts
	limit int

	mu     sync.Mutex
	copied []*payload // the payloads that have room for a copy, oldest first
	used   int        // the sum of their rooms

	// searching has the payloads without a copy whose parts are being searched. A search reads the
	// whole payload, so the clients that ask meanwhile share it.
	searching []*payload
}

// payload is a large payload that is being sent. All clients that get it share its copy.
type payload struct {
	owner    *payloadStore
	id       string // the ID of the head message
	manifest parts.Manifest
	onDisk   bool // The parts stay in the data folder, so no delivery depends on the copy.

	searched chan struct{} // is closed once parts is set
	parts    *gate.Parts   // nil if parts are missing

	// owner.mu guards the following fields.
	users  int
	opened time.Time // when the last user began
	texts  [][]byte  // the copy of the parts; nil if there is none
}

// open returns the payload of m, which has the manifest f, or nil if parts are missing. The caller
// must close the payload when it has written it.
func (ps *payloadStore) open(ctx context.Context, m *node.Message, f parts.Manifest, atStart bool) (p *payload) {
	ps.gate.AwaitParts(ctx, m, atStart, func() bool {
		p = ps.find(m, f)
		return p != nil
	})
	return p
}

func (ps *payloadStore) find(m *node.Message, f parts.Manifest) *payload {
	// The parts of a retained payload may be only in the table, where the next value replaces them.
	onDisk := ps.gate.Node.Saves() && !m.Transient && !m.Kept
	p, isNew, hasRoom := ps.enter(m.ID(), f, onDisk)
	if isNew {
		var texts [][]byte
		p.parts, texts = ps.gate.FindParts(ps.ctx, m, hasRoom)
		if texts != nil {
			p.parts.Detach(texts)
		}
		ps.mu.Lock()
		p.texts = texts
		ps.searching = slices.DeleteFunc(ps.searching, func(other *payload) bool { return other == p })
		if texts == nil {
			ps.dropCopy(p)
		}
		ps.mu.Unlock()
		close(p.searched)
	}
	<-p.searched
	if p.parts == nil {
		p.close()
		return nil
	}
	return p
}

// enter adds a user to the payload's copy or search, or to a new payload if there is none.
func (ps *payloadStore) enter(id string, f parts.Manifest, onDisk bool) (p *payload, isNew, hasRoom bool) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	for _, p := range slices.Concat(ps.copied, ps.searching) {
		if p.id == id && p.manifest == f {
			p.users++
			p.opened = time.Now()
			return p, false, true
		}
	}
	p = &payload{owner: ps, id: id, manifest: f, onDisk: onDisk, searched: make(chan struct{}), users: 1, opened: time.Now()}
	if !ps.makeRoom(p) {
		ps.searching = append(ps.searching, p)
		return p, true, false
	}
	ps.used += p.room()
	ps.copied = append(ps.copied, p)
	return p, true, true
}

// makeRoom drops the copies of slow deliveries until one of p fits, and reports whether it does. A
// copy on which a delivery depends gives way last, and only to another such copy.
func (ps *payloadStore) makeRoom(p *payload) bool {
	limit := ps.limit
	if p.onDisk {
		limit = min(limit, maxCopiesWithDisk)
	}
	fits := func() bool { return ps.used+p.room() <= limit }
	// The newest deliveries give way first, so that the oldest ones finish in any case.
	dropSlow := func(onDisk bool) {
		for i := len(ps.copied) - 1; i >= 0 && !fits(); i-- {
			other := ps.copied[i]
			isSlow := other.texts != nil && time.Since(other.opened) >= slowAfter
			if isSlow && other.onDisk == onDisk {
				ps.dropCopy(other)
			}
		}
	}
	dropSlow(true)
	if !p.onDisk {
		dropSlow(false)
	}
	return fits()
}

// dropCopy frees the room of p, if it has any. The caller must hold ps.mu.
func (ps *payloadStore) dropCopy(p *payload) {
	if i := slices.Index(ps.copied, p); i >= 0 {
		ps.copied = slices.Delete(ps.copied, i, i+1)
		ps.used -= p.room()
		p.texts = nil
	}
}

func (p *payload) room() int { return p.manifest.Count * parts.Size }

// part returns one part of the payload. It returns false if the peer no longer has it.
func (p *payload) part(index int) (text []byte, ok bool) {
	p.owner.mu.Lock()
	texts := p.texts
	p.owner.mu.Unlock()
	if texts != nil {
		return texts[index], true
	}
	return p.parts.Read(index)
}

func (p *payload) close() {
	p.owner.mu.Lock()
	defer p.owner.mu.Unlock()
	p.users--
	if p.users == 0 {
		p.owner.dropCopy(p)
	}
}
