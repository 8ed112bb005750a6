package node

import (
	"testing"
	"time"
)

func TestOneShotSendersAreRecognizedAtOtherPeers(t *testing.T) {
	forEachKindOfSender(t, func(t *testing.T, sender Config) {
		l := newLAN(t, 1, 2, nil)
		l.until(time.Minute, "a mesh", l.meshed)
		must(t, l.sendAndLeave(sender, time.Minute))
		l.say(l.nodes[0], 1)
		time.Sleep(time.Second)
		messages, err := l.nodes[1].sub.Next(t.Context())
		must(t, err)
		if len(messages) != 2 || !messages[0].Origin.IsOneShot() || messages[1].Origin.IsOneShot() {
			t.Errorf("the messages are %v", messages)
		}
	})
}
