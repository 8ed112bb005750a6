//go:build unix

package transport

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/peer/keys"
)

func testKey(t *testing.T) keys.Key {
	t.Helper()
	key, err := keys.Parse(keys.Generate())
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// keyedPair returns a keyed connection after its first batch, and its remote end. No writer goroutine runs.
func keyedPair(t *testing.T) (c *conn, remote net.Conn) {
	t.Helper()
	key := testKey(t)
	near, far := socketPair(t)
	limit := time.Now().Add(time.Minute)
	if err := errors.Join(near.SetWriteBuffer(64<<10), near.SetDeadline(limit), far.SetDeadline(limit)); err != nil {
		t.Fatal(err)
	}
	c = newKeyedConn(1, near, keys.New(key).Client)
	remote = keys.New(key).Server(far)
	written := make(chan error, 1)
	go func() { written <- c.encryptAll(net.Buffers{[]byte("HELLO")}) }()
	expectBytes(t, remote, []byte("HELLO"))
	if err := <-written; err != nil {
		t.Fatal(err)
	}
	return c, remote
}

func startWriter(t *testing.T, c *conn) {
	var writer sync.WaitGroup
	writer.Go(func() { c.write(func(*conn) {}) })
	t.Cleanup(func() {
		close(c.done)
		_ = c.net.Close()
		writer.Wait()
	})
}

func expectBytes(t *testing.T, from net.Conn, want []byte) {
	t.Helper()
	got := make([]byte, len(want))
	if n, err := io.ReadFull(from, got); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("the %d bytes that arrived are not the %d that were sent: %v", n, len(want), err)
	}
}

// fillSocket flushes small frames until some bytes remain queued, and returns all the frames.
func fillSocket(t *testing.T, c *conn) (sent []byte) {
	t.Helper()
	for queued := 0; queued == 0; queued = c.flush(false) {
		frame := fmt.Appendf(nil, "%01000d", len(sent))
		sent = append(sent, frame...)
		c.unflushed.push(frame)
	}
	if unsent := c.underlay.Unsent(); unsent == 0 || unsent > quickBytes {
		t.Fatalf("%d bytes wait beneath TLS, want the rest of one record", unsent)
	}
	return sent
}

func TestASmallFrameCrossesAKeyedLinkWithoutTheWriter(t *testing.T) {
	c, remote := keyedPair(t)
	c.unflushed.push([]byte("PING"))
	if queued := c.flush(false); queued != 0 || len(c.wake) > 0 {
		t.Fatalf("the writer was woken for %d bytes", queued)
	}
	expectBytes(t, remote, []byte("PING"))
}

func TestTheWriterTakesOverInABurst(t *testing.T) {
	c, remote := keyedPair(t)
	now := time.Now()
	flushAfter := func(gap time.Duration, frame string) (queued int) {
		now = now.Add(gap)
		c.unflushed.push([]byte(frame))
		c.noteFlush(now)
		return c.flush(false)
	}
	if queued := flushAfter(0, "ONE") + flushAfter(burstGap, "TWO"); queued != 0 {
		t.Errorf("%d bytes of single frames wait for the writer", queued)
	}
	if queued := flushAfter(burstGap/2, "THREE"); queued != len("THREE") {
		t.Errorf("%d bytes of a burst wait for the writer, want its whole frame", queued)
	}
	startWriter(t, c)
	expectBytes(t, remote, []byte("ONETWOTHREE"))
}

func TestTheLoopLeavesTheHandshakeToTheWriter(t *testing.T) {
	near, _ := socketPair(t)
	c := newKeyedConn(1, near, keys.New(testKey(t)).Client)
	c.unflushed.push([]byte("HELLO"))
	if queued := c.flush(false); queued != len("HELLO") {
		t.Errorf("%d bytes are queued, want the whole frame", queued)
	}
	if err := near.Close(); err != nil {
		t.Errorf("the loop has waited until the handshake timed out: %v", err)
	}
}

func TestTheWriterFinishesARecordThatDidNotFit(t *testing.T) {
	c, remote := keyedPair(t)
	sent := fillSocket(t, c)
	startWriter(t, c)
	expectBytes(t, remote, sent)
}

func TestLaterFramesAndTheEndFollowAnUnfinishedRecord(t *testing.T) {
	c, remote := keyedPair(t)
	sent := fillSocket(t, c)
	c.unflushed.push([]byte("CLOSE"))
	c.flush(false)
	startWriter(t, c)
	expectBytes(t, remote, append(sent, "CLOSE"...))
	c.flush(true)
	if _, err := remote.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("the connection has ended with %v, want EOF", err)
	}
}

func TestWritesBeneathTLSAreBoundedWhileTheWriterIsIdle(t *testing.T) {
	c, _ := keyedPair(t)
	fillSocket(t, c)
	for c.underlay.Unsent() < highMark {
		if _, err := c.underlay.Write(make([]byte, 100)); err != nil {
			return
		}
	}
	t.Errorf("%d bytes wait beneath TLS", c.underlay.Unsent())
}

func TestAResetInTheHandshakeIsNotBlamedOnTheKey(t *testing.T) {
	near, far := socketPair(t)
	c := newKeyedConn(1, near, keys.New(testKey(t)).Server)
	if err := errors.Join(far.SetLinger(0), far.Close()); err != nil {
		t.Fatal(err)
	}
	_, err := c.net.Read(make([]byte, 1))
	if _, blamed := errors.AsType[*wire.Error](err); blamed || err == nil {
		t.Errorf("the handshake has ended with %v, want a network error", err)
	}
}
