package wire

import "testing"

func TestTheOpeningFramesRevealTheRelease(t *testing.T) {
	const (
		note   = "ORIGIN 0 00000000000000000000000000000000.0 "
		keeps  = note + "keeps,1048576,600000\n"
		sample = "SHUFFLEREPLY\n"
	)
	for name, test := range map[string]struct {
		frames string
		want   Support
	}{
		"0.2":                      {"ROOT " + idA + " 1 0\n", Outdated},
		"0.3.0":                    {keeps + "IHAVE\n", Outdated},
		"0.3.0 to a sender":        {sample + "PONG 1\n", Outdated},
		"0.4.0":                    {keeps + note + "can,5,0\n", Outdated},
		"0.9.0":                    {keeps + note + "can,125,0\nIHAVE\n", Outdated},
		"a visitor of 0.9.0":       {note + "can,127,0\n", Outdated},
		"0.10.0":                   {sample + keeps + note + "can,253,0\nIHAVE\n", Supported},
		"a visitor of 0.10.0":      {note + "can,255,0\n", Supported},
		"a later release":          {note + "can,509,0\n", Supported},
		"a note cut in two":        {keeps + note + "can,25", SupportUnknown},
		"a doctor that only looks": {"PING 1 0/1 0/1\nSHUFFLE\nCLOSE goodbye\n", SupportUnknown},
		"garbage":                  {"hello\nIHAVE\n", SupportUnknown},
	} {
		if got := PeekSupport([]byte(test.frames)); got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
}

func TestTheFlagsAreThoseThatReleasedPeersRead(t *testing.T) {
	if CanAll != 253 || CanOnlyVisit != 2 {
		t.Errorf("the flags are %d and %d", CanAll, CanOnlyVisit)
	}
}
