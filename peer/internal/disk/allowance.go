package disk

const (
	// MostByDefault is the default limit of a folder, on a file system of ten times that or more.
	MostByDefault = 1 << 30
	// LeastByDefault is what it has on any: as much as a peer without a folder keeps.
	LeastByDefault = 64 << 20

	defaultShare = 10
	// reservedShare of the file system is left to others.
	reservedShare = 5
	// peakBytes is how many times its limit a folder may take for a while: see docs/delivery.md.
	peakBytes = 2.5
	// overshoot is by how much a full folder usually exceeds its limit: two segments.
	overshoot = 32 << 20
)

// Space is that of a file system, in bytes. It is zero if the system does not tell.
type Space struct {
	Total, Free int64
	Miscounted  int64 // what release 0.5.0 took for the total; greater on some file systems
}

// Allowance is the default limit of a folder. It stops growing in time to leave the last fifth of the disk free. When others fill
// the disk, the folder keeps its size: a large download must not cost readers their messages.
type Allowance struct {
	space func() Space
	limit int64 // the last one; 0 before the first
}

// NewAllowance returns that of a folder that exists.
func NewAllowance(path string) *Allowance {
	return &Allowance{space: func() Space { return spaceOf(path) }}
}

// Most is the limit while there is room.
func (a *Allowance) Most() int64 { return mostOn(a.space()) }

func mostOn(s Space) int64 { return min(max(s.Total/defaultShare, LeastByDefault), MostByDefault) }

// Limit is the present one, for a folder whose segments have a size and count a weight.
func (a *Allowance) Limit(size, weight int64) int64 {
	s := a.space()
	room := float64(s.Free+size-s.Total/reservedShare) / peakBytes
	if size > weight { // names and ids take bytes that do not count
		room *= float64(weight) / float64(size)
	}
	allowed := min(int64(room)>>20<<20, mostOn(s))
	held := min(a.limit, weight)
	if a.limit == 0 {
		held = min(weight-overshoot, mostOn(s))
	}
	if a.limit == 0 && s.Miscounted > s.Total && weight-overshoot > max(allowed, LeastByDefault) { // an upgrade must not cut the log
		held = min(weight, mostOn(Space{Total: s.Miscounted}))
	}
	a.limit = max(allowed, held, LeastByDefault)
	return a.limit
}
