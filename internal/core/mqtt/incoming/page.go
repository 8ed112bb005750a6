package incoming

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
)

const (
	// Pages is the number of records across which a Ledger is stored, by the hash of the topic.
	// A change to one topic then rewrites only one small record. The number must never change.
	Pages = 64
	// maxEntries limits a page so that it fits in one message. All pages together hold more topics than a peer may retain.
	// For a topic that does not fit, the broker's message always wins.
	maxEntries = 2500

	format = 1
)

var errPage = errors.New("it is damaged, or of a later release")

// key is the hash that identifies a topic within its page.
type key [6]byte

type page struct {
	entries map[key]*entry
	changed bool
}

func (l *Ledger) pageOf(topic string) (*page, key) {
	sum := sha256.Sum256([]byte(topic))
	return &l.pages[sum[0]%Pages], key(sum[1:])
}

// entryOf returns the entry for topic, and creates it if necessary. It returns nil if the page has no room for it.
func (l *Ledger) entryOf(topic string) *entry {
	p, k := l.pageOf(topic)
	if p.entries == nil {
		p.entries = map[key]*entry{}
	}
	if p.entries[k] == nil && len(p.entries) < maxEntries {
		p.entries[k] = new(entry)
	}
	return p.entries[k]
}

// Load restores a page that an earlier connection saved.
func (l *Ledger) Load(index int, text []byte) error {
	if len(text) == 0 || text[0] != format {
		return errPage
	}
	entries := map[key]*entry{}
	for rest := text[1:]; len(rest) > 0; {
		const head = len(key{}) + 1
		if len(rest) < head || len(rest) < head+4*int(rest[head-1]) || rest[head-1] > maxSums || len(entries) == maxEntries {
			return errPage
		}
		e := new(entry)
		entries[key(rest)] = e
		count := rest[head-1]
		rest = rest[head:]
		for range count {
			e.sums = append(e.sums, Sum(binary.BigEndian.Uint32(rest)))
			rest = rest[4:]
		}
		e.before = e.sums
		e.stored = last(e.sums) != 0
	}
	l.pages[index].entries = entries
	l.known = true
	return nil
}

// Touch marks a page as changed, so that it is saved again. It skips empty pages other than page 0.
// Page 0 is always saved, because its existence shows that the bridge has connected before.
func (l *Ledger) Touch(index int) {
	p := &l.pages[index]
	p.changed = p.changed || index == 0 || len(p.entries) > 0
}

// Changes returns the pages that have changed since its last call, by index.
func (l *Ledger) Changes() map[int][]byte {
	texts := map[int][]byte{}
	for i := range l.pages {
		if p := &l.pages[i]; p.changed {
			p.changed = false
			texts[i] = p.encode()
		}
	}
	return texts
}

func (p *page) encode() []byte {
	text := []byte{format}
	for _, k := range slices.SortedFunc(maps.Keys(p.entries), func(a, b key) int { return bytes.Compare(a[:], b[:]) }) {
		sums := p.entries[k].sums
		if len(sums) == 0 {
			continue
		}
		text = append(append(text, k[:]...), byte(len(sums)))
		for _, sum := range sums {
			text = binary.BigEndian.AppendUint32(text, uint32(sum))
		}
	}
	return text
}
