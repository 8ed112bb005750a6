package sim

import "testing"

func TestASaverThatWritesWithoutEndIsAHang(t *testing.T) {
	w := New(Config{Seed: 1})
	h := w.Add(Options{Data: true})
	h.Start()
	err := h.storage.bounded(func() error {
		for {
			if err := h.disk.Append("segment", nil); err != nil {
				return err
			}
		}
	})
	if v := w.Failed(); err == nil || v == nil || v.Rule != "hang" {
		t.Errorf("the step ends with %v, and the violation is %v", err, v)
	}
}
