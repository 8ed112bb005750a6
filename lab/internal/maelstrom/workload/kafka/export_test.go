package kafka

import "testing"

func (k *Workload) WantBoundedLogs(t *testing.T) {
	t.Helper()
	for _, log := range k.logs {
		if len(log.sightings) > maxSightings || len(log.jumps) > 2*maxSightings*maxSightings {
			t.Fatalf("key %s has %d sightings and %d jumps", log.key, len(log.sightings), len(log.jumps))
		}
	}
}

var OffsetOf = offsetOf

const RereadKeys = rereadKeys
