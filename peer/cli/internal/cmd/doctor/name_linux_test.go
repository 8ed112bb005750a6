package doctor

import (
	"strings"
	"testing"

	"hearsay/internal/core/doctor"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/iostreams"
)

func TestTheDoctorCallsTheProgramByItsName(t *testing.T) {
	var out strings.Builder
	report := doctor.Report{Findings: []doctor.Finding{{Text: "see `hearsay status`", Remedy: "use `hearsay passwd`"}}}
	clitest.Must(t, new(Cmd).print(&iostreams.Streams{Out: &out, Program: "bus"}, &report, nil))
	if got := out.String(); !strings.Contains(got, "`bus status`") || !strings.Contains(got, "`bus passwd`") {
		t.Errorf("it prints %q", got)
	}
}
