package site

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/peer/api"
)

func TestAPeerThatHangsIsAFinding(t *testing.T) {
	nightly.Long(t)
	hanging := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	defer hanging.Close()
	mesh, err := New(api.NewClient(hanging.URL), "").Mesh(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	wantFindings(t, mesh.Findings, "peer-down: The peer on this machine does not answer, so the rest of this page is stale: it has been silent for 5s")
}

func TestCommandsForThisMachineNameItsPeer(t *testing.T) {
	list := []Finding{{Command: forget("till")}, {Command: "systemctl status hearsay"}}
	New(nil, "/run/a b.sock").addVia(list)
	if list[0].Command != "hearsay members --remove till --via='/run/a b.sock'" || list[1].Command != "systemctl status hearsay" {
		t.Errorf("the findings are %+v", list)
	}
}
