// Package doctor diagnoses problems between a peer and its mesh. It turns observations into findings with remedies.
//
// The package is pure. A running peer uses a [Solitude] and a [Flaps] to produce its warnings. For `peer doctor`, package probe
// collects [Observations], and [Judge] evaluates them. Both paths use the same text to explain a failed dial.
package doctor

import (
	"fmt"
	"strings"
)

// Level is the severity of a finding.
type Level string

// The levels.
const (
	OK      Level = "ok"
	Warning Level = "warning" // a peer works despite the finding, or the check was inconclusive
	Problem Level = "problem"
)

// Cause is the stable code for a kind of problem. docs/reference/troubleshooting.md lists the codes.
type Cause string

// The causes.
const (
	NoNetwork         Cause = "no-network"
	NoInterface       Cause = "no-interface"
	ManyInterfaces    Cause = "many-interfaces"
	MulticastDeaf     Cause = "multicast-deaf"
	MulticastIn       Cause = "multicast-in"
	MulticastOut      Cause = "multicast-out"
	NobodyHeard       Cause = "nobody-heard"
	MachineMissing    Cause = "machine-missing"
	BadAddress        Cause = "bad-address"
	BadAdvertise      Cause = "bad-advertise"
	BadPath           Cause = "bad-path"
	UnknownVariable   Cause = "unknown-variable"
	DoubtfulSetting   Cause = "doubtful-setting"
	NotChecked        Cause = "not-checked"
	VolatileFolder    Cause = "volatile-folder"
	NewFolder         Cause = "new-folder"
	ForeignFiles      Cause = "foreign-files"
	PortTaken         Cause = "port-taken"
	PortMoved         Cause = "port-moved"
	NameUnresolved    Cause = "name-unresolved"
	NameSlow          Cause = "name-slow"
	DialTimeout       Cause = "dial-timeout"
	DialRefused       Cause = "dial-refused"
	NoAnswer          Cause = "no-answer"
	NotAPeer          Cause = "not-a-peer"
	NoSlot            Cause = "no-slot"
	NoDialBack        Cause = "no-dial-back"
	LargeFrames       Cause = "large-frames"
	Flapping          Cause = "flapping"
	Evicting          Cause = "evicting"
	KeyFile           Cause = "key-file"
	OtherKey          Cause = "other-key"
	LockedOut         Cause = "locked-out"
	OtherVersion      Cause = "other-version"
	OpenUnasked       Cause = "open-unasked"
	Outside           Cause = "outside"
	ClockOffset       Cause = "clock-offset"
	Overruled         Cause = "overruled"
	CollectorSettings Cause = "collector-settings"
	CollectorDown     Cause = "collector-down"
	MQTTSettings      Cause = "mqtt-settings"
	MQTTRefused       Cause = "mqtt-refused"
	MQTTMissed        Cause = "mqtt-missed"
)

// Finding is one result of a check. Unless its level is OK, it has a cause and a remedy.
type Finding struct {
	Check  string `json:"check"`
	Level  Level  `json:"level"`
	Cause  Cause  `json:"cause,omitempty"`
	Text   string `json:"text"`
	Remedy string `json:"remedy,omitempty"`
}

func good(format string, args ...any) Finding {
	return Finding{Level: OK, Text: fmt.Sprintf(format, args...)}
}

func warning(cause Cause, format string, args ...any) Finding {
	return Finding{Level: Warning, Cause: cause, Text: fmt.Sprintf(format, args...)}
}

func problem(cause Cause, format string, args ...any) Finding {
	return Finding{Level: Problem, Cause: cause, Text: fmt.Sprintf(format, args...)}
}

func (f Finding) withRemedy(format string, args ...any) Finding {
	f.Remedy = fmt.Sprintf(format, args...)
	return f
}

// maxListed is how many names a sentence lists. For the rest, it gives only their number.
const maxListed = 5

func list(names []string) string {
	if len(names) <= maxListed {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:maxListed], ", "), len(names)-maxListed)
}
