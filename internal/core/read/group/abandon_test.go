package group

import (
	"strings"
	"testing"
	"time"
)

func TestATemporaryGroupReportsTheMessagesThatItLeaves(t *testing.T) {
	for _, share := range []bool{false, true} {
		for handled, want := range map[int]string{0: "(20)", 11: "(9)", 20: ""} {
			s, a, b := newSite(t)
			options := Options{Topics: []string{"jobs"}, Share: share, Temporary: true}
			a.join(options).leave()
			w := b.join(options)
			a.send(numbered(20)...)
			a.post("1", "other")
			w.take()
			w.confirm(handled)
			w.leave()
			s.wait(time.Second)
			var got string
			for _, r := range append(a.reports, b.reports...) {
				got += r.Err.Error()
			}
			warned := strings.Contains(got, "persistent session") && b.Limits()["group-ended"] == 1
			if !strings.Contains(got, want) || warned != (want != "") {
				t.Errorf("after %d of 20 jobs the reports are %q, and the limits %v", handled, got, b.Limits())
			}
		}
	}
}
