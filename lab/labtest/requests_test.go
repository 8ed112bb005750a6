package labtest_test

import (
	"context"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/lab/labtest"
	"hearsay/peer/node"
)

func TestARequestIsAnsweredOnlyOnItsSideOfACut(t *testing.T) {
	nightly.Long(t)
	t.Parallel()
	m := labtest.Start(t, 2)
	stock := m.Responder("stock", "stock/+", func(request node.Message) string { return "7 " + string(request.Text) })
	m.WaitMeshed(patience)
	m.Partition([]int{1}, []int{2, stock})
	m.WaitMeshed(patience)
	if answer, ok := m.Ask(2, "stock/milk", "litres", node.MaxAskFor); !ok || answer != "7 litres" {
		t.Errorf("on its side, the answer is %q (%v)", answer, ok)
	}
	if answer, ok := m.Ask(1, "stock/milk", "litres", time.Second); ok {
		t.Errorf("across the cut, the answer is %q", answer)
	}
	wantText(t, failure(t, m, func(m *labtest.Mesh) { m.Ask(1, "stock/milk", "", time.Hour) }), "30s")
}

func TestSendKeepsWhatKindOfMessageItIs(t *testing.T) {
	t.Parallel()
	m := labtest.Start(t, 1)
	_, cfg := m.Member("shop")
	messages, err := start(t, cfg).Listen(node.ListenOptions{Topics: []string{"door"}})
	if err != nil {
		t.Fatal(err)
	}
	defer messages.Close()
	m.WaitMeshed(patience)
	m.Send(1, node.Post{Topic: "door", Text: []byte("open"), Transient: true})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	got, err := messages.Next(ctx)
	if err != nil || !got[0].Transient {
		t.Errorf("the member got %+v (%v), want a transient message", got, err)
	}
}
