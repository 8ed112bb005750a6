package nodefleet

import "hearsay/lab/fleet"

// Main does nothing here: nodes need process groups and their signals.
func Main() {}

func supported() error {
	return fleet.Cannot("--node needs Linux or macOS: on Windows, run the lab in WSL")
}

type kept struct{ pipes }

func spawn(string) (*kept, error)    { return nil, supported() }
func (*kept) wait() string           { return "" }
func (*kept) working() bool          { return false }
func (*kept) release()               {}
func (*kept) signal(fleet.FaultKind) {}
