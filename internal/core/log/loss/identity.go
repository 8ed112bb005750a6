package loss

import (
	"time"

	"hearsay/internal/core/wire"
)

// noteFolder is only saved, and never sent. Its Subject is the folder's ID, and its Age the folder's.
const noteFolder wire.NoteKind = "folder"

// Identity identifies a data folder, and so its machine. Package roll chooses it. It is saved with
// the evidence, of which each segment has a copy.
type Identity struct {
	ID   uint64        // ID is 0 if the folder has no identity.
	Made time.Duration // Made is when the folder was made, or LongAgo if that is unknown.
}

// Identity returns the identity of the peer's data folder.
func (e *Evidence) Identity() Identity { return e.identity }

// SetIdentity sets the result of Identity, for this run and the next.
func (e *Evidence) SetIdentity(identity Identity) {
	e.identity = identity
	e.revision++
}

func (i Identity) facts() []fact {
	if i.ID == 0 {
		return nil
	}
	return []fact{{kind: noteFolder, subject: i.ID, at: i.Made}}
}
