package disk

import "testing"

func TestTheDefaultFollowsTheFileSystem(t *testing.T) {
	const mib = 1 << 20
	for _, c := range []struct{ total, others, want int64 }{
		{32_000, 0, 1024},
		{4000, 0, 400},
		{200, 0, 64},
		{0, 0, 64},
		{32_000, 25_100, 200},
		{32_000, 30_000, 64},
	} {
		var size int64
		a := Allowance{space: func() Space { return Space{Total: c.total * mib, Free: (c.total-c.others)*mib - size} }}
		for size < a.Limit(size, size) {
			size += mib
		}
		if size != c.want*mib {
			t.Errorf("%+v: the folder grows to %d MiB", c, size/mib)
		}
		c.others = c.total - c.want
		if got := a.Limit(size, size); got != size {
			t.Errorf("%+v: others fill the disk, and the limit is %d MiB", c, got/mib)
		}
		a.space = func() Space { return Space{} }
		if got := a.Limit(size, size); got != size {
			t.Errorf("%+v: the system does not answer, and the limit is %d MiB", c, got/mib)
		}
	}
}
