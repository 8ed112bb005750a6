package api

import (
	"net/http"
	"slices"

	"hearsay/internal/core/doctor"
	"hearsay/peer/node"
)

// publicCauses are the warnings that the port without a key shows in full. Their texts have only
// names, addresses, settings, counts and errors of the operating system. Do not add a cause whose
// text can quote a topic, a payload, a reader's error, a remote broker or the content of a file.
var publicCauses = []doctor.Cause{
	doctor.NoNetwork, doctor.NoInterface, doctor.ManyInterfaces, doctor.NobodyHeard,
	doctor.MulticastDeaf, doctor.MulticastIn, doctor.MulticastOut,
	doctor.NameUnresolved, doctor.NameSlow, doctor.BadAdvertise, doctor.PortMoved,
	doctor.DialTimeout, doctor.DialRefused, doctor.NoAnswer, doctor.NotAPeer, doctor.NoSlot, doctor.NoDialBack,
	doctor.LargeFrames, doctor.Flapping, doctor.Evicting,
	doctor.OtherKey, doctor.LockedOut, doctor.OtherVersion, doctor.Outside, doctor.BridgeBehind,
	"disk-failing", "disk-damaged", "memory-short", "retention-short", "values-filling", "too-few-copies", "machine-awaited", "slow-machine",
}

// publicHealth serves /healthz to callers that need no key.
func (s *Server) publicHealth(w http.ResponseWriter, r *http.Request) {
	s.answerHealth(w, r, publicWarning)
}

// publicWarning keeps only the cause of a warning, unless that is one of publicCauses.
func publicWarning(w node.Warning) node.Warning {
	if slices.Contains(publicCauses, doctor.Cause(w.Cause)) {
		return w
	}
	return node.Warning{
		Cause:  w.Cause,
		Text:   "the peer has a warning whose text is not shown on this port",
		Remedy: "run `hearsay health` on its machine",
	}
}

// health serves /healthz on the API, whose callers may read all messages.
func (s *Server) health(w http.ResponseWriter, r *http.Request) {
	s.answerHealth(w, r, func(full node.Warning) node.Warning { return full })
}
