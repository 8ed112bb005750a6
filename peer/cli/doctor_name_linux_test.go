package cli

import (
	"strings"
	"testing"

	"hearsay/peer/internal/doctor"
)

func TestTheDoctorCallsTheProgramByItsName(t *testing.T) {
	var out strings.Builder
	report := doctor.Report{Findings: []doctor.Finding{{Text: "see `peer status`", Remedy: "use `peer passwd`"}}}
	must(t, new(doctorCmd).print(&streams{out: &out, program: "hearsay"}, &report))
	if got := out.String(); !strings.Contains(got, "`hearsay status`") || !strings.Contains(got, "`hearsay passwd`") {
		t.Errorf("it prints %q", got)
	}
}
