package clustertest

import (
	"slices"

	"hearsay/lab/internal/maelstrom/protocol"
)

// SetNodes is a g-set that both nodes share. The function list says what a node reads of it.
func SetNodes(list func(q *Asked, all []int) []int) Program {
	var all []int
	return OneByOne(func(q *Asked) {
		if q.Body.Type == protocol.TypeRead {
			q.Answer("value", protocol.MustMarshal(list(q, slices.Clone(all))))
			return
		}
		all = append(all, q.Body.Element)
		q.Acknowledge()
	})
}

// CounterNodes is a pn-counter. The function add applies a delta to the totals of the nodes, and answers.
func CounterNodes(add func(q *Asked, totals *[3]int)) Program {
	var totals [3]int
	return OneByOne(func(q *Asked) {
		if q.Body.Type == protocol.TypeRead {
			q.Answer("value", protocol.MustMarshal(totals[q.Node]))
			return
		}
		add(q, &totals)
	})
}
