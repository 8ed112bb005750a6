package replicas_test

import (
	"slices"
	"testing"

	"hearsay/internal/core/wire"
	"hearsay/lab/internal/fleet"
)

func TestATopicGoesThroughThePeersAPIs(t *testing.T) {
	one := start(t, "peer-1")
	two := start(t, "peer-2", one)
	s := look(t, nil, one.at("127.0.0.1"), two.at("127.0.0.1"))
	s.waitKind(fleet.Started, 1, 1)
	s.waitKind(fleet.Started, 2, 1)
	headers := []wire.Header{{Key: "k", Value: "1"}, {Key: "k", Value: "2"}}
	if _, err := s.Post(t.Context(), 1, fleet.Post{Topic: "a/b", Headers: headers, Keep: true, Text: []byte("x")}); err != nil {
		t.Fatal(err)
	}
	m := s.waitKind(fleet.Delivered, 2, 1).Message
	if m.Topic != "a/b" || !m.Kept || m.Text != "x" || !slices.Equal(m.AllHeaders(), headers) {
		t.Errorf("delivered %+v", m)
	}
	if values, err := s.Values(t.Context(), 2); err != nil || len(values) != 1 || values[0].ID != m.ID {
		t.Errorf("the values are %+v, %v", values, err)
	}
}
