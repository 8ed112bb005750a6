package unanswered

import (
	"fmt"
	"strings"
	"testing"
)

func TestFailuresAreShortAndPrintable(t *testing.T) {
	var f Failures
	for i := range 100 {
		f.Add(fmt.Sprint("till-", i), []byte("\x1b\n"+strings.Repeat("x", 5000)))
	}
	f.Add("till-0", []byte("last"))
	why := f.Why()
	if len(why) > 1000 || strings.ContainsAny(why, "\x1b\n") || !strings.Contains(why, `till-0 failed: "last"`) || !strings.Contains(why, "more responders") {
		t.Error(why)
	}
}

func TestAnAskersOwnReplyTopicGetsNoNotice(t *testing.T) {
	if topic := NoticeTopic("replies/till"); topic != "" {
		t.Errorf("a notice goes to %q", topic)
	}
}
