package cli

import (
	"errors"
	"strings"

	"hearsay/internal/textfile"
	"hearsay/lab/internal/sim/budget"
)

// kind returns the name of the search in a budget file.
func (c *simCheckCmd) kind() string {
	if c.Ordinary {
		return "ordinary"
	}
	return "wide"
}

// readBudget returns this search's table from the file of --budget. It is empty without that flag.
func (c *simCheckCmd) readBudget() (budget.Table, error) {
	if c.Budget == "" {
		return budget.Table{}, nil
	}
	text, err := textfile.Read(c.Budget)
	if err != nil {
		return budget.Table{}, err
	}
	return budget.Find(text, c.kind(), c.Peers.String())
}

// overBudget returns an error that names each row that is over the budget, or nil.
func overBudget(got, allowed budget.Table) error {
	excess := got.Excess(allowed)
	if len(excess) == 0 {
		return nil
	}
	const remedy = "if the change is worth that, rewrite the budget; for a landing, run .ci/simulations --budget REASON"
	return errors.New(strings.Join(append(excess, remedy), "\n"))
}
