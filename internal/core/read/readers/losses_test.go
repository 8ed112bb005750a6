package readers_test

import (
	"testing"

	"pgregory.net/rapid"

	"hearsay/internal/core/read/readers"
)

// A proof may arrive in a later report than its gap, so the reports are also checked one by one.
func TestAProofTurnsAPossibleLossIntoAKnownOne(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var total, reported readers.Losses
		var known, possible, knownInReports uint64
		t.Repeat(map[string]func(*rapid.T){
			"miss": func(*rapid.T) {
				total.Missed++
				known++
			},
			"gap": func(*rapid.T) {
				total.Gaps++
				possible++
			},
			"prove": func(t *rapid.T) {
				if possible == 0 {
					t.Skip("no gap lacks a proof")
				}
				total.Proven++
				possible--
				known++
			},
			"report": func(t *rapid.T) {
				report := total.Since(reported)
				reported = total
				knownInReports += report.Known()
				if knownInReports != known || report.Possible() > report.Gaps {
					t.Fatalf("with %+v the reports have %d known losses, want %d", report, knownInReports, known)
				}
			},
			"": func(t *rapid.T) {
				if total.Known() != known || total.Possible() != possible {
					t.Fatalf("%+v has %d known and %d possible losses, want %d and %d", total, total.Known(), total.Possible(), known, possible)
				}
			},
		})
	})
}
