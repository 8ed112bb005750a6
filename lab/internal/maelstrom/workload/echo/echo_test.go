package echo_test

import (
	"testing"

	"hearsay/lab/internal/maelstrom"
	"hearsay/lab/internal/maelstrom/clustertest"
	"hearsay/lab/internal/maelstrom/protocol"
)

func TestAnEchoMustBeTheSame(t *testing.T) {
	for fields, want := range map[string]string{`,"echo":"\u0068i"`: "", `,"echo":"HI"`: "wrong", `,"echo":null`: "wrong", ``: "malformed"} {
		r := clustertest.RunningFor(t, maelstrom.Echo)
		r.Ask(1, "hi")
		r.Answer(1, protocol.TypeEcho, `"type":"echo_ok"`+fields)
		r.WantProblems(want)
	}
}
