package plumtree

// diskPolicy is all that disks change about the broadcast. The machines ask it, and not the log. With the zero value, messages live
// in memory for minutes, and one that no running peer has is gone.
type diskPolicy struct {
	// keepsForDays says that this peer has a disk. So it gives up holes that no neighbor claims,
	// looks at those rarely, and forgets origins with expired messages first. restore.go has the numbers.
	keepsForDays bool

	// holesMayFill says that some peer of the mesh has a disk. That may return late, or damaged, with any part of an origin. So
	// lost messages become a hole and are not jumped, and neighbors are searched again for each hole.
	holesMayFill bool

	// ordersRuns says the same. A peer with a disk shows a machine's runs in the order of their times, so links get more CLOCKs.
	ordersRuns bool
}

// policy is the present one. It changes when the log is restored, and when the first disk is heard of.
func (s *shared) policy() diskPolicy {
	amongDisks := s.log.AmongDisks()
	return diskPolicy{keepsForDays: s.log.Saves(), holesMayFill: amongDisks, ordersRuns: amongDisks}
}
