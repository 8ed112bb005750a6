package replay

import (
	"slices"
	"strings"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/kit/framelog"
)

// Example is a fleet.NodeExample with times in Unix milliseconds, as the web page needs them.
type Example struct {
	fleet.NodeExample
	Operations []Operation `json:"operations"`
}

// Operation is a fleet.NodeOperation whose times are Unix milliseconds.
type Operation struct {
	fleet.NodeOperation
	Began float64 `json:"began"`
	Ended float64 `json:"ended"`
}

// examplesOf converts a verdict's examples. It puts the example that the failure text quotes first.
func examplesOf(all []fleet.NodeExample, failure string) []Example {
	examples := []Example{}
	for _, e := range all {
		example := Example{NodeExample: e}
		for _, op := range e.Operations {
			example.Operations = append(example.Operations, Operation{NodeOperation: op, Began: framelog.Millis(op.Began), Ended: framelog.Millis(op.Ended)})
		}
		switch {
		case len(e.Operations) == 0: // Only a damaged file has such an example.
		case strings.Contains(failure, e.Text):
			examples = slices.Insert(examples, 0, example)
		default:
			examples = append(examples, example)
		}
	}
	return examples
}
