package bundle

import (
	"time"

	"hearsay/internal/core/kv/values"
)

// Catalog reads the bundles from a peer's table of values.
type Catalog struct {
	table   *values.Table
	started time.Time // the time from which the table's times count

	revision   uint64   // the table's BundleRevision at the last update
	stored     []stored // the table's valid bundles, in the order of their revisions
	dictionary *Dictionary
}

// stored is a bundle together with the value that contains it.
type stored struct {
	*Bundle
	topic    string
	version  uint64
	revision uint64
}

// NewCatalog returns the catalog of a table whose times count from started.
func NewCatalog(table *values.Table, started time.Time) Catalog {
	return Catalog{table: table, started: started}
}

// Dictionary returns the table's bundles. The result stays the same until one of them changes.
func (c *Catalog) Dictionary() *Dictionary {
	if c.revision != c.table.BundleRevision() {
		c.update()
	}
	return c.dictionary
}

func (c *Catalog) update() {
	c.revision = c.table.BundleRevision()
	parsed := make(map[uint64]*Bundle, len(c.stored))
	for _, s := range c.stored {
		parsed[s.revision] = s.Bundle
	}
	c.stored = nil
	var bundles []*Bundle
	for _, v := range c.table.Since(0) {
		if v.Deleted() || !v.IsBundle() {
			continue
		}
		b := parsed[v.Revision]
		if b == nil {
			b = c.parse(v)
		}
		if b != nil {
			c.stored = append(c.stored, stored{b, v.Topic, v.Version, v.Revision})
			bundles = append(bundles, b)
		}
	}
	c.dictionary = NewDictionary(bundles)
}

func (c *Catalog) parse(v *values.Value) *Bundle {
	b := Parse(v.Text)
	if b != nil {
		b.Written = c.started.Add(v.Published)
	}
	return b
}
