package doctor

import (
	"slices"
	"testing"

	"hearsay/internal/core/doctor"
	"hearsay/peer/node"
)

func TestTheDoctorBelievesAPeerWhoseDiskFails(t *testing.T) {
	socket := doctor.Path{Flag: "socket", Path: "s"}
	warnings := []node.Warning{{Cause: "clock-offset"}, {Cause: "disk-failing", Text: "it hangs", Remedy: "thaw it"}}
	got := withDiskFailure([]doctor.Path{socket, {Flag: "data", Path: "d"}}, warnings)
	if want := []doctor.Path{socket, {Failure: "it hangs", Remedy: "thaw it"}}; !slices.Equal(got, want) {
		t.Errorf("the paths are %+v, want %+v", got, want)
	}
}
