package node

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
)

func TestFilesOfValuesOfFormat1AreRestoredWhole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, n := startOnGolden(t, "v1-values")
		values, err := n.Values(t.Context())
		must(t, err)
		var got []string
		for _, v := range values {
			got = append(got, fmt.Sprintf("%s %v %q %s %v", v.Topic, v.Headers, v.Text, v.Name, v.TTL))
		}
		want := []string{
			`binary [] "bin\xff\x00\n" anna 0s`, `changed [] "new" anna 0s`, `door [] "open" anna 0s`,
			`lease [] "held" anna 7200h0m0s`, `prices/eu milk [{unit €}] "1.19" anna 0s`,
		}
		if !slices.Equal(got, want) {
			t.Fatalf("the values are %q", got)
		}
		if door := values[2]; door.Version() != "000001a2b238dde8-0123456789abcdef0123456789abcdef.a1-0000000000000001" || door.Published.UnixMilli() != 1798286401000 {
			t.Errorf("a value has the version %s, and the time %v", door.Version(), door.Published)
		}
		if status := n.mustStatus(); status.Values.Deletions != 3 || status.Disk.DamagedBytes > 0 || status.Disk.MissingSegments > 0 {
			t.Errorf("it finds %+v and %+v", status.Values, status.Disk)
		}
	})
}
