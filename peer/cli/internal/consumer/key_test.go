package consumer

import (
	"errors"
	"slices"
	"testing"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

func TestADeadLetterHasTheKeyOfItsMessage(t *testing.T) {
	letter, _ := deadLetter("dead", &api.Message{ID: "a", Topic: "orders", Key: "order-17"}, errors.New("no paper"), 1)
	if !slices.Contains(letter.Headers, node.Header{Key: "dead-key", Value: "order-17"}) {
		t.Errorf("its headers are %v", letter.Headers)
	}
}
