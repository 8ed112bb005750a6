package sim

import (
	"testing"
	"time"
)

// peers starts some on a LAN and lets them mesh.
func peers(t *testing.T, cfg Config, n int) *World {
	t.Helper()
	w := New(cfg)
	for range n {
		w.Add(Options{}).Start()
	}
	if !w.Run(10*time.Second) || w.Meshed() != "" {
		t.Fatalf("%d peers: %v, %s", n, w.Failed(), w.Meshed())
	}
	return w
}

// A peer that wants to be woken at once, again and again, does not stop the clock for ever.
func TestHang(t *testing.T) {
	w := peers(t, Config{}, 2)
	var again func()
	again = func() { w.After(0, again) }
	again()
	if w.Run(time.Second) || w.Failed() == nil || w.Failed().Rule != "hang" {
		t.Errorf("it goes on: %v", w.Failed())
	}
}
