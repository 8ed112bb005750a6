package node

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/read/readers"
	"hearsay/peer/node/nodetest"
)

func TestSparedReadersGetTheirMessagesAtOnceAndTheirPositionsSoon(t *testing.T) {
	withReaderLAN(t, 0, time.Minute, func(l *readerLAN) {
		small := func(c *Config) { c.RetainBytes = MinRetainBytes }
		publishers := []*testNode{l.add(small), l.add(small)}
		b := l.add(small)
		time.Sleep(5 * time.Second)
		subs := make([]*Subscription, 2*readers.SpareFrom)
		for i := range subs {
			subs[i] = l.listen(b, ListenOptions{Topics: []string{fmt.Sprint("t/", i)}})
			subs[i].Position()
		}
		rng := rand.New(rand.NewPCG(1, 2))
		for step := range 600 {
			from := publishers[rng.IntN(len(publishers))]
			for range rng.IntN(8) { // in all several times what the log holds
				_, err := from.Send(l.t.Context(), Post{Topic: "other", Transient: step%3 == 0, Text: []byte(strings.Repeat("x", 2000))})
				must(l.t, err)
			}
			i, text := 1+rng.IntN(len(subs)-1), fmt.Sprint(step)
			began := time.Now()
			_, err := from.Send(l.t.Context(), Post{Topic: fmt.Sprint("t/", i), Transient: step%2 == 0, Text: []byte(text)})
			must(l.t, err)
			got, err := subs[i].Next(l.t.Context())
			if err != nil || len(got) != 1 || string(got[0].Text) != text || time.Since(began) >= readers.SpareFor/2 {
				l.t.Fatalf("step %d: after %v the reader has %+v (%v)", step, time.Since(began), got, err)
			}
			time.Sleep(time.Duration(rng.IntN(10)) * time.Millisecond)
		}
		time.Sleep(2 * readers.SpareFor)
		resumed := l.listen(b, ListenOptions{Position: subs[0].Position()})
		l.want(resumed)
		if slices.ContainsFunc(append(subs, resumed), func(s *Subscription) bool { return s.Missed()+s.Gaps()+s.TransientMissed() > 0 }) {
			l.t.Error("a reader is told of a loss")
		}
	})
}

// BenchmarkIdleReaders reports the rate of messages between two peers beside 1,000 idle readers, as a ratio to that beside none.
// It is the median of the rounds.
func BenchmarkIdleReaders(b *testing.B) {
	stream := func(idle int) time.Duration {
		reader, err := Start(Config{Listen: nodetest.Addr(b), NoMulticast: true})
		must(b, err)
		defer func() { _ = reader.Close() }()
		writer, err := Start(Config{Listen: nodetest.Addr(b), NoMulticast: true, Join: []string{reader.Addr().String()}})
		must(b, err)
		defer func() { _ = writer.Close() }()
		must(b, writer.WaitForPeer(b.Context()))
		for i := range idle {
			_, err := reader.Listen(ListenOptions{Topics: []string{fmt.Sprint("idle/", i)}})
			must(b, err)
		}
		sub, err := reader.Listen(ListenOptions{Topics: []string{"busy"}})
		must(b, err)
		const count = 300_000
		runtime.GC() // the logs of the last stream make room for these
		began := time.Now()
		go func() {
			post := Post{Topic: "busy", Text: make([]byte, 100)}
			for range count {
				_, _ = writer.Send(b.Context(), post) // the reader would wait for ever
			}
		}()
		for got := 0; got < count; {
			batch, err := sub.Next(b.Context())
			must(b, err)
			got += len(batch)
		}
		return time.Since(began)
	}
	stream(0) // memory that is new to the process would cost more than the readers
	var ratios []float64
	for b.Loop() {
		without := stream(0)
		with := stream(1000)
		ratios = append(ratios, float64(without)/float64(with))
	}
	slices.Sort(ratios)
	b.ReportMetric(ratios[len(ratios)/2], "ratio")
}
