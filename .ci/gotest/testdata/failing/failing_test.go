package failing

import "testing"

func TestPasses(t *testing.T) { t.Log("all is well") }

func TestFails(t *testing.T) { t.Error("the wrong sum") }

func TestNeverEnds(t *testing.T) {
	go panic("the crash")
	select {}
}
