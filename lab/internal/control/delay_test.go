package control_test

import (
	"strconv"
	"sync"
	"testing"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/control"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/watch"
	"hearsay/lab/labtest"
)

// slowPublishers is a fleet whose publishers report a message later than its receivers do, as on a busy machine.
type slowPublishers struct {
	fleet.Fleet
	reports sync.WaitGroup
}

func (f *slowPublishers) Watch(tell func(fleet.Event)) (cancel func()) {
	return f.Fleet.Watch(func(e fleet.Event) {
		if e.Kind != fleet.Said {
			tell(e)
			return
		}
		f.reports.Go(func() {
			time.Sleep(time.Second)
			tell(e)
		})
	})
}

func TestADelayIsMeasuredWhenAReceiverReportsBeforeThePublisher(t *testing.T) {
	t.Parallel()
	mesh := labtest.Start(t, 2)
	mesh.WaitMeshed(10 * time.Second)
	slow := &slowPublishers{Fleet: mesh.Fleet}
	w, err := watch.New(watch.Options{NoPort: true, NoForward: true})
	if err != nil {
		t.Fatal(err)
	}
	defer slow.reports.Wait()
	defer w.Close()
	w.Follow(slow)
	server, err := control.New(control.Config{Fleet: mesh.Fleet, Watch: w})
	if err != nil {
		t.Fatal(err)
	}
	server.Serve()
	defer server.Close()

	// On a link that comes up under the delay, the receiver cannot tell the delay from a difference of the clocks.
	delay := fleet.Order{Fault: "delay", By: &quantity.Spread{Mean: 50 * time.Millisecond}, Peers: "1"}
	client := control.Dial(strconv.Itoa(server.Port()))
	for _, order := range []fleet.Order{delay, {Fault: "restart", Peers: "2"}, delay} {
		o, err := client.Fault(t.Context(), control.FaultRequest{Order: order, Wait: true})
		if err != nil || !o.OK {
			t.Fatalf("%+v, %v", o, err)
		}
		if order.Fault == delay.Fault {
			want(t, o, nil, "A message of peer-1 reached its nearest receiver after ")
		}
	}
}
