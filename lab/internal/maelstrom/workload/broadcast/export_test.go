package broadcast

func (w *Workload) HasHop(number, index int) bool {
	return w.holders.Of(w.h.Nodes[number-1]).holding(index).span != 0
}

const MaxCopies = maxCopies
