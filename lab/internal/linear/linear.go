// Package linear checks whether histories of registers are linearizable, and shrinks those that are not. Porcupine does the search.
//
//	linear.go   the operations, and the check of a run's histories
//	model.go    the register as Porcupine sees it
//	search.go   the search for an order of one history, and its bounds
//	shrink.go   the smallest set of operations that no order explains
package linear

import (
	"context"
	"slices"
	"time"
)

const (
	// Values is how many different values a register can hold. They count from 0.
	Values = 5
	// Missing is what a read of a key that does not exist returns. It is the first state of each register.
	Missing = Values
	// Foreign stands for any answer of a read that no write can explain.
	Foreign = Values + 1
)

const (
	// TimeLimit bounds the check of one run, with room for a busy machine. Histories that are left then are undecided.
	TimeLimit = time.Minute
	// MaxWrong is after how many wrong histories a check stops. They are enough for a small example, and each costs a full search.
	MaxWrong = 8
)

// Kind is the type of an operation.
type Kind uint8

const (
	Read Kind = iota
	Write
	CAS
)

// Op is an operation that took effect, or may have. One that definitely failed is no part of a history, and nor is a read without an answer.
type Op struct {
	Kind Kind
	// From is the value that a read returned, or that a cas expected.
	From int
	// To is the value that a write or a cas stores.
	To int
	// Call and Return count from any fixed moment. Operations that touch at one instant are concurrent.
	Call, Return time.Duration
	// Unknown means that the operation may take effect at any time after Call, or never. Return is then ignored.
	Unknown bool
}

// Observes reports whether the operation shows that the register held From.
func (op Op) Observes() bool { return op.Kind != Write }

// Stores reports whether the operation sets the register to To.
func (op Op) Stores() bool { return op.Kind != Read }

// Verdict is how the check of one history came out.
type Verdict uint8

const (
	// Undecided means that the search ran out of time or memory. It is the zero value, so that nothing passes without a check.
	Undecided Verdict = iota
	Linearizable
	NotLinearizable
)

// Result is the verdict on one history.
type Result struct {
	Verdict Verdict
	// Core has the ascending indexes of operations that no order explains, whatever the other operations did. It is nil unless the
	// history is wrong.
	Core []int
	// NeedsMissing says that the history is wrong only because reads found no key. It is set only with Core.
	NeedsMissing bool
}

// Check judges the histories in turn, and shrinks the wrong ones. It stops after MaxWrong of those, at the limit, or when ctx ends.
// The histories that are left then are undecided.
func Check(ctx context.Context, histories [][]Op, limit time.Duration) []Result {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	results := make([]Result, len(histories))
	wrong := 0
	for i := 0; i < len(histories) && wrong < MaxWrong; i++ {
		result := &results[i]
		result.Verdict = search(ctx, histories[i], keepAll(histories[i]))
		if result.Verdict == NotLinearizable {
			result.Core, result.NeedsMissing = shrink(ctx, histories[i])
			wrong++
		}
	}
	return results
}

func keepAll(history []Op) []bool { return slices.Repeat([]bool{true}, len(history)) }
