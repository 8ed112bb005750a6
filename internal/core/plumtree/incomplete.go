package plumtree

import (
	"cmp"
	"slices"
)

// incomplete lists the origins that backfill must examine: those that may have a hole, and those of
// which we have no message. There can be thousands of origins, and most are complete. Scanning them
// all would make each new publisher cost more than the last.
type incomplete struct {
	list []*origin // list is sorted in the order of the origin table.
	met  int       // met counts all origins ever added to the origin table.
}

// meet is called when o enters the origin table. It assigns the sort rank of o, and adds o to the
// list.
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
