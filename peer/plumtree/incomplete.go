package plumtree

import (
	"cmp"
	"slices"
)

// incomplete lists the origins at which backfill has to look: those that may have a hole, or of which we have nothing. Most of
// thousands are complete, and to look at all would make each new publisher cost more than the one before.
type incomplete struct {
	list []*origin // in the order of the table
	met  int       // how many origins the table has had
}

// meet takes an origin that is new in the table.
func (c *incomplete) meet(o *origin) {
	c.met++
	o.backfill.rank = c.met
	c.add(o)
}

func (c *incomplete) add(o *origin) {
	if i, found := c.find(o); !found {
		c.list = slices.Insert(c.list, i, o)
	}
}

func (c *incomplete) remove(o *origin) {
	if i, found := c.find(o); found {
		c.list = slices.Delete(c.list, i, i+1)
	}
}

func (c *incomplete) find(o *origin) (int, bool) {
	return slices.BinarySearchFunc(c.list, o, func(a, b *origin) int { return cmp.Compare(a.backfill.rank, b.backfill.rank) })
}

// dropComplete takes the origins off the list that have no hole, and for which no request is open.
func (b *backfill) dropComplete() {
	asked := func(v *view) bool { return v.backfill.asked > 0 }
	b.incomplete.list = slices.DeleteFunc(b.incomplete.list, func(o *origin) bool {
		o.Stalled = false
		return o.Upto > 0 && o.Top().High == 0 && !b.anyView(o, asked)
	})
}
