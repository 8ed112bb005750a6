package telemetry

import (
	"bytes"
	"testing"

	"hearsay/internal/core/plumtree"
	"hearsay/peer/internal/diag/attempt"
)

func TestADeliveryIsASpanBeneathItsMessage(t *testing.T) {
	c := collect(t, "127.0.0.1:0")
	tel, _ := begin(t, "http://"+c.addr)
	parent := ids(4, 4)
	tel.Delivered(&attempt.Delivery{Parent: parent, Start: at(1), End: at(2), Topic: "prices/milk", ClientID: "till", QoS: 1})
	span := c.span(t, nameDeliver)
	got := values(span.Attributes)
	beneath := bytes.Equal(span.TraceId, parent.Trace[:]) && bytes.Equal(span.ParentSpanId, parent.Span[:]) && !bytes.Equal(span.SpanId, parent.Span[:])
	if !beneath || got["messaging.client.id"] != "till" || got["messaging.destination.name"] != "prices/milk" {
		t.Errorf("got %v", span)
	}
}

func TestAPublicationNamesItsClient(t *testing.T) {
	c := collect(t, "127.0.0.1:0")
	tel, _ := begin(t, "http://"+c.addr)
	tel.Accepted(attempt.Publication{Origin: "a", Seq: 7, ClientID: "sensor"})
	tel.Accepted(attempt.Publication{Origin: "b", Seq: 7, Transient: true, ClientID: "other"})
	tel.Broadcast(plumtree.Event{Kind: plumtree.Published, Context: ids(4, 4), Start: at(1), End: at(2), Origin: "a", Seq: 7})
	if got := values(c.span(t, namePublish).Attributes); got["messaging.client.id"] != "sensor" {
		t.Errorf("got %v", got)
	}
}
