package unanswered

import "testing"

func TestAnAskersOwnReplyTopicGetsNoNotice(t *testing.T) {
	if topic := NoticeTopic("replies/till"); topic != "" {
		t.Errorf("a notice goes to %q", topic)
	}
}
