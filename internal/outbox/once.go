package outbox

import (
	"fmt"
	"time"

	"hearsay/internal/segment"
)

// once calls accept unless the post is a retry, and remembers its key.
func (o *Outbox) once(now time.Time, p *Post, accept func() (Receipt, error)) (Receipt, error) {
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
		r := o.sent(p, retry.ID, retry.Parent)
		r.Repeated = p.Bulk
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

// keyToSave is the key that the queue gets: none without a disk.
func (o *Outbox) keyToSave(p *Post) string {
	if o.cfg.Disk == nil {
		return ""
	}
	return p.storedKey()
}

// storedKey is the key as it is saved.
func (p *Post) storedKey() string {
	if p.Bulk && p.Key != "" {
		return bulkPrefix + p.Key
	}
	return p.Key
}

// saveAgain saves the record of an earlier run's message that is being retried, if there is one. One that has expired is not
// saved: if the clock has jumped, it would hide the copy that a neighbor gives back.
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

// ForgottenBulkKeys is how many keys of imports have made room for later ones. It is shared.
func (o *Outbox) ForgottenBulkKeys() uint64 { return o.keys.forgotten }
