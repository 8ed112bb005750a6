package bundle

import (
	"cmp"
	"slices"
	"sort"

	"hearsay/internal/core/log/position"
)

// Dictionary contains the bundles that a peer had at one moment. It is immutable, so positions may use it on any goroutine. A nil
// Dictionary is empty.
type Dictionary struct {
	bundles  []*Bundle // sorted by level, then by age, the oldest first
	byID     map[uint64]*Bundle
	listings []listing // the entries of all bundles, sorted by publisher; without those that cite a missing bundle
}

// listing is an entry together with the bundle that has it.
type listing struct {
	Entry
	in *Bundle
}

// Citations reports whether a position has a mark that cites the bundle with this ID.
type Citations func(id uint64) bool

// NewDictionary returns the dictionary of some bundles. Of several copies of one bundle, it takes the oldest.
func NewDictionary(bundles []*Bundle) *Dictionary {
	if len(bundles) == 0 {
		return nil
	}
	d := &Dictionary{byID: make(map[uint64]*Bundle, len(bundles)), listings: make([]listing, 0, len(bundles)*len(bundles[0].Entries))}
	for _, b := range slices.SortedFunc(slices.Values(bundles), byLevelAndAge) {
		if d.byID[b.ID] != nil {
			continue
		}
		d.byID[b.ID] = b
		d.bundles = append(d.bundles, b)
		for _, e := range b.Entries {
			if b.Level == 0 || d.below(b, e) != nil {
				d.listings = append(d.listings, listing{e, b})
			}
		}
	}
	slices.SortFunc(d.listings, func(a, b listing) int { return cmp.Compare(a.Publisher, b.Publisher) })
	return d
}

func byLevelAndAge(a, b *Bundle) int {
	return cmp.Or(cmp.Compare(a.Level, b.Level), a.Written.Compare(b.Written), cmp.Compare(a.ID, b.ID))
}

// Bundles returns all bundles, sorted by level, and within a level the oldest first. The caller must not change the list.
func (d *Dictionary) Bundles() []*Bundle {
	if d == nil {
		return nil
	}
	return d.bundles
}

// Get returns the bundle with an ID, or nil.
func (d *Dictionary) Get(id uint64) *Bundle {
	if d == nil {
		return nil
	}
	return d.byID[id]
}

// listingsOf returns the entries for a publisher, or for the ID of a bundle.
func (d *Dictionary) listingsOf(publisher uint64) []listing {
	if d == nil {
		return nil
	}
	first := sort.Search(len(d.listings), func(i int) bool { return d.listings[i].Publisher >= publisher })
	end := first
	for end < len(d.listings) && d.listings[end].Publisher == publisher {
		end++
	}
	return d.listings[first:end]
}

// lists reports whether some bundle has the entry e, or a higher one of the same publisher.
func (d *Dictionary) lists(e Entry) bool {
	return slices.ContainsFunc(d.listingsOf(e.Publisher), func(l listing) bool { return l.Seq >= e.Seq })
}

// Highest returns the highest sequence number of a publisher that a position's citations stand for, or 0. It also returns the ID
// of the cited bundle that leads to this number. For the ID of a bundle that a cited one lists, seq is position.CitationSeq.
func (d *Dictionary) Highest(publisher uint64, cites Citations) (seq, citation uint64) {
	for _, l := range d.listingsOf(publisher) {
		if l.Seq <= seq {
			continue
		}
		if id, ok := d.citationOf(l.in, cites); ok {
			seq = l.Seq
			citation = id
		}
	}
	return seq, citation
}

// citationOf returns the ID of a cited bundle that is b, or that leads to b.
func (d *Dictionary) citationOf(b *Bundle, cites Citations) (id uint64, ok bool) {
	if cites(b.ID) {
		return b.ID, true
	}
	for _, l := range d.listingsOf(b.ID) {
		if l.Seq != position.CitationSeq {
			continue
		}
		if id, ok := d.citationOf(l.in, cites); ok {
			return id, true
		}
	}
	return 0, false
}

// Lacks reports whether a bundle is missing that some of the marks cite, directly or through a higher bundle.
func (d *Dictionary) Lacks(marks []position.Mark) bool {
	return slices.ContainsFunc(marks, func(m position.Mark) bool { return m.IsCitation() && !d.isWhole(d.Get(m.Publisher)) })
}

func (d *Dictionary) isWhole(b *Bundle) bool {
	if b == nil {
		return false
	}
	return b.Level == 0 || !slices.ContainsFunc(b.Entries, func(e Entry) bool { return !d.isWhole(d.below(b, e)) })
}

// below returns the bundle that an entry of b cites. It returns nil if that bundle is missing or has the wrong level.
func (d *Dictionary) below(b *Bundle, e Entry) *Bundle {
	if lower := d.byID[e.Publisher]; lower != nil && lower.Level == b.Level-1 {
		return lower
	}
	return nil
}

// HasAny reports whether the bundle with an ID leads to a publisher for which wanted is true.
func (d *Dictionary) HasAny(id uint64, wanted func(publisher uint64) bool) bool {
	b := d.Get(id)
	if b == nil {
		return false
	}
	return slices.ContainsFunc(b.Entries, func(e Entry) bool {
		if b.Level == 0 {
			return wanted(e.Publisher)
		}
		return d.below(b, e) != nil && d.HasAny(e.Publisher, wanted)
	})
}
