package discovery

import (
	"fmt"
	"testing"
)

func TestAJoinListMayHaveOneHostOnEachLine(t *testing.T) {
	for _, list := range []string{"a\nb:7\n::1\n", "a\r\nb:7\r\n\r\n::1", "  a,\n  b:7\n  ::1,\n"} {
		targets, err := ParseJoin([]string{list})
		if err != nil || fmt.Sprint(targets) != "[a:49152 b:7 [::1]:49152]" {
			t.Errorf("%q gives %v (%v)", list, targets, err)
		}
	}
}
