package doctor

import (
	"fmt"
	"maps"
	"slices"
)

// MQTT is what the doctor has observed about the MQTT server. It is zero for a peer without an MQTT server.
type MQTT struct {
	Err string // why a peer would not start with these flags and files

	Doubts []Doubt // probable mistakes in files that do not prevent the start

	// The following fields are set only if the peer is running.
	Listeners   []string
	Connections int
	Refused     map[string]uint64
	Missed      uint64 // the messages that clients have certainly missed
	Gaps        uint64 // the further gaps, in which perhaps nothing was lost

	// If no peer is running, the following fields say which addresses of --mqtt are usable.
	Free     []string
	Unusable []Service
}

// Doubt describes a setting that is probably a mistake.
type Doubt struct{ Text, Remedy string }

func (v *view) mqtt() (found []Finding) {
	m := &v.MQTT
	if m.Err != "" {
		found = append(found, problem(MQTTSettings, "%s", m.Err).withRemedy("correct that, or the peer will not start; a running one keeps the earlier content of a file"))
	}
	for _, d := range m.Doubts {
		found = append(found, warning(MQTTSettings, "%s", d.Text).withRemedy("%s", d.Remedy))
	}
	for _, s := range m.Unusable {
		if s.Taken {
			found = append(found, warning(PortTaken, "--mqtt: %s", s.Err).withRemedy("unless the peer itself has this port, stop the other broker, or choose another port"))
		} else {
			found = append(found, problem(BadAddress, "--mqtt: %s", s.Err).withRemedy("name an address of this machine"))
		}
	}
	if len(m.Free) > 0 {
		found = append(found, good("MQTT can be served on %s", list(m.Free)))
	}
	if len(m.Listeners) > 0 {
		found = append(found, good("MQTT is served on %s; connected clients: %d", list(m.Listeners), m.Connections))
	}
	var refused []string
	for _, reason := range slices.Sorted(maps.Keys(m.Refused)) {
		refused = append(refused, fmt.Sprintf("%s %d", reason, m.Refused[reason]))
	}
	if len(refused) > 0 {
		found = append(found, warning(MQTTRefused, "since its start, the peer has refused or disconnected MQTT clients: %s", list(refused)).
			withRemedy("the lines of its log that begin with \"MQTT:\" name the clients and what to do"))
	}
	if m.Missed > 0 {
		found = append(found, warning(MQTTMissed, "MQTT clients were away or behind for longer than messages are kept; missed messages: %d or more", m.Missed).
			withRemedy("use --data, or raise --retain and --retain-bytes"))
	}
	if m.Gaps > 0 {
		found = append(found, warning(MQTTMissed, "MQTT clients may have missed messages; gaps: %d", m.Gaps).
			withRemedy("the lines of the peer's log with \"gap:\" or \"MQTT:\" have the cause"))
	}
	return found
}
