package access

import (
	"testing"

	"hearsay/internal/core/wire"
)

func TestAFilterIsAllowedOnlyWithAllItsTopics(t *testing.T) {
	acl, err := ParseACL("topic read jobs/#\ntopic deny jobs/+/secret\ntopic write out/#\ntopic read +/state\npattern read to/%c/#\n")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{
		"jobs": true, "jobs/+": true, "jobs/a/b/#": true, "jobs/+/open": true, "+/state": true, "a/state": true, "to/c/+": true,
		"jobs/#": false, "jobs/a/+": false, "jobs/a/secret/#": false, "#": false, "+/+": false, "a/state/#": false, "a/state/b": false,
		"a": false, "out/a": false, "$x/state": false, "to/+/a": false,
	} {
		filter, err := wire.ParseFilter(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := acl.For("", "c").AllowAll(Read, filter); got != want {
			t.Errorf("%s: got %v", text, got)
		}
	}
}
