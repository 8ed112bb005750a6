package web

import (
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// backlog is a listener in memory.
type backlog chan net.Conn

func (b backlog) Accept() (net.Conn, error) {
	if c, open := <-b; open {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (b backlog) Close() error {
	close(b)
	return nil
}

func (b backlog) Addr() net.Addr { return nil }

// dial opens count connections, each of which sends the request unless that is empty.
func (b backlog) dial(count int, request string) (conns []net.Conn) {
	for range count {
		ours, theirs := net.Pipe()
		b <- theirs
		conns = append(conns, ours)
		if request != "" {
			go speak(ours, request)
		}
	}
	return conns
}

func speak(c net.Conn, request string) { _, _ = io.WriteString(c, request) }

func isClosed(c net.Conn) bool { return c.SetDeadline(time.Time{}) != nil }

func withDeferring(t *testing.T, test func(t *testing.T, b backlog, l net.Listener, log *strings.Builder)) {
	synctest.Test(t, func(t *testing.T) {
		b := make(backlog, 4*maxDeferred)
		var log strings.Builder
		l := DeferAccept(b, slog.New(slog.NewTextHandler(&log, nil)))
		defer func() { _ = l.Close() }()
		test(t, b, l, &log)
	})
}

func TestTheOldestSilentConnectionsMakeRoom(t *testing.T) {
	withDeferring(t, func(t *testing.T, b backlog, l net.Listener, log *strings.Builder) {
		silent := b.dial(2*maxDeferred-1, "")
		b.dial(1, "G")
		began := time.Now()
		if _, err := l.Accept(); err != nil || time.Since(began) >= time.Second {
			t.Fatalf("the request has waited for %v: %v", time.Since(began), err)
		}
		for i, c := range silent {
			if want := i < maxDeferred; isClosed(c) != want {
				t.Fatalf("connection %d: closed is %t, want %t", i, !want, want)
			}
		}
		if strings.Count(log.String(), "have sent nothing") != 1 {
			t.Errorf("the log is %q", log)
		}
	})
}

func TestNoConnectionIsClosedWhileRequestsWait(t *testing.T) {
	withDeferring(t, func(t *testing.T, b backlog, l net.Listener, log *strings.Builder) {
		late := b.dial(maxDeferred/2, "")
		b.dial(2*maxDeferred, "G")
		time.Sleep(firstByteWithin - time.Second)
		for i, c := range late {
			if isClosed(c) {
				t.Fatalf("connection %d is closed", i)
			}
			go speak(c, "G")
		}
		time.Sleep(time.Minute)
		for range len(late) + 2*maxDeferred {
			if c, err := l.Accept(); err != nil || isClosed(c) {
				t.Fatalf("a request is lost: %v", err)
			}
		}
		if log.Len() > 0 {
			t.Errorf("the log is %q", log)
		}
	})
}

func TestASilentConnectionEndsAfterItsTimeOrWithTheListener(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := make(backlog, 1)
		l := DeferAccept(b, slog.New(slog.DiscardHandler))
		first := b.dial(1, "")[0]
		time.Sleep(time.Second)
		last := b.dial(1, "")[0]
		time.Sleep(firstByteWithin - time.Second/2)
		if !isClosed(first) || isClosed(last) {
			t.Errorf("the overdue connection is closed: %t, and the other: %t", isClosed(first), isClosed(last))
		}
		closing := time.Now()
		_ = l.Close()
		if took := time.Since(closing); took > 0 || !isClosed(last) {
			t.Errorf("Close has taken %v, and the connection is closed: %t", took, isClosed(last))
		}
	})
}
