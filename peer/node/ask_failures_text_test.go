package node

import (
	"fmt"
	"strings"
	"testing"
)

func TestFailuresAreShortAndPrintable(t *testing.T) {
	var f failures
	for i := range 100 {
		var notice Message
		notice.Name = fmt.Sprint("till-", i)
		notice.Text = []byte("\x1b\n" + strings.Repeat("x", 5000))
		f.add(&notice)
	}
	why := f.err().Error()
	if len(why) > 3000 || strings.ContainsAny(why, "\x1b\n") || !strings.Contains(why, "till-0 failed") || !strings.Contains(why, "90 more responders") {
		t.Error(why)
	}
}
