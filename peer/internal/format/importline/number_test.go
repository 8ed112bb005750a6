package importline

import (
	"testing"
	"time"
)

func TestATimeToLiveIsAWholeNumberInAnyNotationOfJSON(t *testing.T) {
	line := func(number string) []byte { return []byte(`{"topic":"a","ttl_ms": ` + number + `,"text":"1"}`) }
	for _, number := range []string{"5000", "5000.0", "5e3", "5.0E+3", "50000e-1"} {
		if post, err := Parse(line(number)); err != nil || post.TTL != 5*time.Second {
			t.Errorf("%s gives %v (%v)", number, post.TTL, err)
		}
	}
	for _, number := range []string{"5000.5", "-5000.0", "1e999", "1e-999", `"5000"`, "NaN", "Inf", "0x1p4", "5000."} {
		if post, err := Parse(line(number)); err == nil {
			t.Errorf("%s is accepted as %v", number, post.TTL)
		}
	}
}
