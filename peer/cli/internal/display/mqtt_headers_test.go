package display

import (
	"testing"

	"hearsay/internal/core/kv/values"
	"hearsay/peer/node"
)

func TestALineLacksTheBookkeepingOfMQTT(t *testing.T) {
	headers := []node.Header{{Key: values.WriterHeader, Value: "x"}, {Key: "room", Value: "hall"}, {Key: "mqtt-shown", Value: "will"}}
	if got := AppendLine(nil, &node.Message{Name: "a", Topic: "t", Headers: headers, Text: []byte("off")}); string(got) != "a [t room=hall]: off\n" {
		t.Errorf("got %q", got)
	}
}
