package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"hearsay/internal/core/doctor"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/iostreams"
)

func TestTheDoctorCallsTheProgramByItsName(t *testing.T) {
	var out strings.Builder
	report := doctor.Report{Findings: []doctor.Finding{{Text: "see `peer status`", Remedy: "use `peer passwd`"}}}
	clitest.Must(t, new(doctorCmd).print(&iostreams.Streams{Out: &out, Program: "hearsay"}, &report))
	if got := out.String(); !strings.Contains(got, "`hearsay status`") || !strings.Contains(got, "`hearsay passwd`") {
		t.Errorf("it prints %q", got)
	}
}

func TestHealthCallsTheProgramByItsName(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, "{\"status\":\"ok\",\"warning\":\"`peer listen` lists them\"}")
	}))
	defer server.Close()
	if code, got := clitest.CallAs("hearsay", "health", "--via", server.Listener.Addr().String()); code != exit.OK || got != "ok, but `hearsay listen` lists them\n" {
		t.Errorf("it exits with %d, and prints %q", code, got)
	}
}
