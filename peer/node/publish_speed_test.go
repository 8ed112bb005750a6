package node_test

import "testing"

// batch publishes 64 messages at a time.
func (c *meshChild) batch(n int) {
	for n > 0 {
		texts := make([][]byte, min(n, 64))
		for i := range texts {
			texts[i] = stamped()
		}
		n -= c.n.PublishAtOnce(texts)
	}
}

// BenchmarkSpeedPublish compares one call of Publish for each message with what the mesh can take.
func BenchmarkSpeedPublish(b *testing.B) {
	mesh := startSpeedGroup(b, "mesh", 6)
	var ratios []float64
	for b.Loop() {
		batch, _ := mesh.run("batch", 300_000, 1)
		burst, _ := mesh.run("burst", 300_000, 1)
		ratios = append(ratios, batch.Seconds()/burst.Seconds())
	}
	b.ReportMetric(median(ratios), "of-batch")
	b.ReportMetric(0, "ns/op")
}
