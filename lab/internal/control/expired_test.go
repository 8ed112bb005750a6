package control_test

import (
	"context"
	"strconv"
	"strings"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
	"hearsay/lab/internal/control"
	"hearsay/lab/internal/view/top"
	"hearsay/lab/internal/watch"
	"hearsay/lab/labtest"
)

// Real processes, and a lab that was not told their retention: it must count as a scenario does, and as the peers do.
func TestALiveLabCountsWhatExpired(t *testing.T) {
	testkit.Slow(t)
	nightly.Long(t)
	t.Parallel()
	const patience = time.Minute
	mesh := labtest.Start(t, 3, labtest.Flag("retain", "5s"))
	server, err := control.New(control.Config{Fleet: mesh.Fleet, Watch: mesh.Watch})
	if err != nil {
		t.Fatal(err)
	}
	server.Serve()
	t.Cleanup(server.Close)
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()
	until := func(what string, so func(*watch.Model) bool) {
		t.Helper()
		if err := mesh.Watch.Until(ctx, so); err != nil {
			t.Fatalf("%s: %v: %+v", what, err, mesh.Watch.Figures())
		}
	}

	mesh.WaitMeshed(patience)
	mesh.WaitHeard(mesh.Say(1, "before"), patience)
	mesh.Isolate(3)
	mesh.WaitMeshed(patience)
	during := mesh.Say(1, "during")
	until("the message expires", func(m *watch.Model) bool {
		a, err := m.Account(during)
		return err == nil && a.Heard == 1 && len(a.Missing) == 1 && a.Missing[0].Expired && time.Since(a.Said) > 7*time.Second
	})
	mesh.Heal()
	mesh.WaitMeshed(patience)
	mesh.WaitHeard(mesh.Say(1, "after"), patience)

	status, err := control.Dial(strconv.Itoa(server.Port())).Status(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if f := status.Figures; f.Delivered != 5 || f.Expired != 1 || f.Lost+f.Pending != 0 || f.Reliable != 5.0/6 {
		t.Errorf("the figures are %+v", f)
	}
	if summary := top.Summary(status); !strings.Contains(summary, "0 lost, 1 expired") {
		t.Errorf("lab status says %q", summary)
	}
	own, err := mesh.Fleet.Status(ctx, 3)
	if err != nil {
		t.Fatal(err)
	}
	if m := own.Messages; m.Delivered != 2 || m.Lost+m.Dropped["expired"] == 0 {
		t.Errorf("the peer counts %+v", m)
	}
}
