package outbox

import (
	"fmt"
	"time"

	"hearsay/internal/core/segment"
)

// acceptUnlessRetry calls accept and remembers the post's key, unless the post is a retry.
func (o *Outbox) acceptUnlessRetry(now time.Time, p *Post, accept func() (Receipt, error)) (Receipt, error) {
	head := p.head()
	if p.Keep {
		head.Version = 1
	}
	fingerprint := o.keys.Fingerprint(head, p.Text)
	switch retry, known := o.keys.Retry(p.Key, fingerprint, p.Text); {
	case retry.Conflict:
		return Receipt{}, ErrKeyUsed
	case known:
		o.saveAgain(now, retry.Resave)
		r := Receipt{ID: retry.ID, Parent: retry.Parent, Repeated: true, Strict: !p.Bulk}
		o.complete(p, &r)
		return r, nil
	}
	if err := o.diskErr(); err != nil {
		return Receipt{}, &DiskError{needsDisk(err)}
	}
	r, err := accept()
	if err == nil {
		o.keys.Remember(p.storedKey(), fingerprint, r.ID, r.Parent)
	}
	return r, err
}

// keyToSave returns the key to save with the message, or the empty string if the peer has no disk.
func (o *Outbox) keyToSave(p *Post) string {
	if o.cfg.Disk == nil {
		return ""
	}
	return p.storedKey()
}

// storedKey returns the post's key in the form in which it is saved.
func (p *Post) storedKey() string {
	if p.Bulk && p.Key != "" {
		return bulkPrefix + p.Key
	}
	return p.Key
}

// saveAgain is called when a sender retries a message from before the last restart. It writes the message's record r to disk
// again, because r may have survived only in the page cache. r may be nil. An expired record is not saved: if the clock has
// jumped, that record would hide the copy that a neighbor sends back.
func (o *Outbox) saveAgain(now time.Time, r *segment.Record) {
	if r == nil {
		return
	}
	if o.cfg.Retain == 0 || now.Sub(r.Published) <= o.cfg.Retain {
		o.cfg.Disk.Borrow().Add(r)
		o.cfg.Disk.Return()
	}
	o.lanes[Events].Adopt(ID{r.Origin, r.Seq})
}

func needsDisk(cause error) error {
	return fmt.Errorf("a message with an id needs this peer's own disk: %w", cause)
}

// ForgottenBulkKeys returns how many keys from imports were evicted by newer ones. The caller must hold the node's lock.
func (o *Outbox) ForgottenBulkKeys() uint64 { return o.keys.forgotten }
