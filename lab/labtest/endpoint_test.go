package labtest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/trace"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/internal/sidecar/protocol"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/base"
	"hearsay/lab/internal/fleet/docker"
	"hearsay/lab/internal/kit/otlp"
	"hearsay/lab/internal/kit/proxy"
	"hearsay/peer/cli/hook"
	"hearsay/peer/node"
)

// threeContainers is a fleet whose faults only become events.
type threeContainers struct {
	Fleet
	hub  fleet.Hub
	down atomic.Bool // The first container does not run.
}

func (c *threeContainers) Peers() []Peer {
	return []Peer{{Number: 1, Name: "a", Alive: !c.down.Load()}, {Number: 2, Name: "b", Alive: true}, {Number: 3, Name: "c", Alive: true}}
}
func (*threeContainers) Engine() string                        { return "docker" }
func (*threeContainers) Now() time.Time                        { return time.Now() }
func (*threeContainers) Can(FaultKind) error                   { return nil }
func (*threeContainers) Close() error                          { return nil }
func (c *threeContainers) Watch(f func(Event)) (cancel func()) { return c.hub.Watch(f) }
func (*threeContainers) Sleep(ctx context.Context, d time.Duration) error {
	return fleet.WallClock{}.Sleep(ctx, d)
}

// Status is called by the watch, once a test has run for a moment.
func (*threeContainers) Status(context.Context, int) (*node.Status, error) {
	return nil, errors.ErrUnsupported
}

func (c *threeContainers) Do(_ context.Context, f Fault) error {
	c.hub.Emit(fleet.Did(time.Now(), f))
	return nil
}

// pathTest stands in for a user's test of endpoints. They lead through a real tunnel to an echo server.
type pathTest struct {
	*testing.T
	m        *Mesh
	server   net.Listener
	tunnel   *base.Agent
	cleanups []func()
	failure  string
	log      string
}

func newPathTest(t *testing.T) *pathTest {
	p := &pathTest{T: t}
	var err error
	p.server, err = net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = p.server.Close() })
	go func() {
		for {
			conn, err := p.server.Accept()
			if err != nil {
				return
			}
			context.AfterFunc(t.Context(), func() { _ = conn.Close() })
			go func() {
				_, _ = io.Copy(conn, conn)
				_, _ = io.WriteString(conn, "bye")
				_ = conn.Close()
			}()
		}
	}()
	p.tunnel = startTunnel(t)
	p.m = begin(p, 0, nil, func(docker.Config) (Fleet, error) { return &threeContainers{}, nil })
	t.Cleanup(func() { p.end() })
	return p
}

func startTunnel(t *testing.T) *base.Agent {
	requests, toTunnel := io.Pipe()
	fromTunnel, replies := io.Pipe()
	t.Cleanup(func() { _ = replies.Close() })
	tunnel := &protocol.Tunnel{Dial: func(addr string) (net.Conn, error) { return net.Dial("tcp", addr) }}
	go protocol.Serve(requests, tunnel.Do, func(r *protocol.Reply) {
		line, _ := json.Marshal(protocol.Line{Reply: r})
		_, _ = replies.Write(append(line, '\n'))
	})
	return base.NewAgent(toTunnel, fromTunnel, func(*hook.Event, uint64) {})
}

func (p *pathTest) Cleanup(f func())                { p.cleanups = append(p.cleanups, f) }
func (p *pathTest) Logf(format string, args ...any) { p.log += fmt.Sprintf(format, args...) }
func (p *pathTest) Fatalf(format string, args ...any) {
	p.failure = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func (p *pathTest) failureOf(step func()) string {
	p.failure = ""
	var running sync.WaitGroup
	running.Go(step)
	running.Wait()
	return p.failure
}

// end runs the cleanups, and returns the message with which they fail the test.
func (p *pathTest) end() string {
	cleanups := p.cleanups
	p.cleanups = nil
	return p.failureOf(func() {
		for _, cleanup := range slices.Backward(cleanups) {
			cleanup()
		}
	})
}

func (p *pathTest) endpoint(container int) *Endpoint {
	return p.m.endpoint(container, 7, func(ctx context.Context) (proxy.Conn, error) {
		return p.tunnel.Dial(ctx, p.server.Addr().String())
	})
}

// connect returns a connection that has had one echo.
func (p *pathTest) connect(e *Endpoint) *net.TCPConn {
	conn, err := net.Dial("tcp", e.Addr)
	require.NoError(p.T, err)
	p.T.Cleanup(func() { _ = conn.Close() })
	require.NoError(p.T, echo(conn, time.Minute))
	return conn.(*net.TCPConn)
}

// visit has one echo, and returns when the endpoint has seen the client's close.
func (p *pathTest) visit(e *Endpoint) {
	conn := p.connect(e)
	require.NoError(p.T, conn.CloseWrite())
	_, err := io.ReadAll(conn)
	require.NoError(p.T, err)
}

func echo(conn net.Conn, within time.Duration) error {
	_ = conn.SetDeadline(time.Now().Add(time.Minute))
	if _, err := conn.Write([]byte{1}); err != nil {
		return err
	}
	_ = conn.SetDeadline(time.Now().Add(within))
	_, err := conn.Read(make([]byte, 1))
	return err
}

// hangs reports whether a new connection gets no echo for a while.
func (p *pathTest) hangs(e *Endpoint) bool {
	conn, err := net.Dial("tcp", e.Addr)
	require.NoError(p.T, err)
	defer func() { _ = conn.Close() }()
	return errors.Is(echo(conn, 30*time.Millisecond), os.ErrDeadlineExceeded)
}

func requireReset(t *testing.T, err error) {
	t.Helper()
	var broken *net.OpError // An orderly close is io.EOF.
	require.ErrorAs(t, err, &broken)
	require.False(t, broken.Timeout())
}

func TestAnEndpointCarriesMuchDataAndAHalfClose(t *testing.T) {
	p := newPathTest(t)
	conn := p.connect(p.endpoint(1))
	sent := randomID(10 * protocol.MaxData)
	go func() {
		_, _ = conn.Write(sent)
		_ = conn.CloseWrite()
	}()
	received, err := io.ReadAll(conn)
	require.NoError(t, err)
	require.True(t, string(sent)+"bye" == string(received), "%d bytes have arrived", len(received))
	require.Empty(t, p.end())
}

func TestAFaultAffectsOnlyItsOwnEndpoint(t *testing.T) {
	p := newPathTest(t)
	first, second := p.endpoint(1), p.endpoint(1)
	a, b := p.connect(first), p.connect(second)
	second.Replies.ResetOnce()
	require.NoError(t, echo(a, time.Minute))
	requireReset(t, echo(b, time.Minute))
	b = p.connect(second)

	first.Requests.Delay(time.Hour)
	require.True(t, p.hangs(first))
	first.Delay(0)
	require.NoError(t, echo(a, time.Minute))
	first.Replies.Hang()
	second.Reset()
	require.True(t, p.hangs(first))
	requireReset(t, echo(b, time.Minute))
	first.Heal()
	p.connect(first)
	p.m.Heal()
	p.connect(second)
	require.Regexp(t, `^Timeline from .* UTC:
.* reset next reply of a:7#2 +until .* \(reset\)
.* delay 1h0m0s requests to a:7 +until .* \(delay 0s a:7\)
.* hang replies of a:7 +until .* \(heal\)
.* reset a:7#2 +until .* \(heal\)
.* end of the test
$`, p.m.faults.timeline())
	require.Empty(t, p.end())
}

func TestAnEndpointHangsWhileAPartitionIsBetweenItsEnds(t *testing.T) {
	p := newPathTest(t)
	neutral, near, far := p.endpoint(3), p.endpoint(2).Beside(1), p.endpoint(3).Beside(1)
	p.m.Partition([]int{1}, []int{3}) // The second joins the first group.
	p.connect(neutral)
	p.connect(near)
	require.True(t, p.hangs(far))
	far.Heal()
	require.True(t, p.hangs(far), "only the mesh can end a partition")
	p.connect(far.Beside(3))
	require.True(t, p.hangs(far.Beside(2)))

	near.Requests.Hang()
	p.m.Partition([]int{1}, []int{2, 3})
	p.connect(far)
	p.m.Partition([]int{1, 2}, []int{3})
	require.True(t, p.hangs(near), "its own fault must outlast the partition")
	p.m.Heal()
	p.connect(near)
	p.m.Isolate(1)
	require.True(t, p.hangs(near))
	require.Regexp(t, `hang b:7 \(beside a\) +not repaired`, p.m.faults.timeline())
	require.Empty(t, p.end())
}

func TestAFaultThatAffectsNothingFailsTheTest(t *testing.T) {
	for want, steps := range map[string]func(p *pathTest, e *Endpoint){
		"no client has used it": func(_ *pathTest, e *Endpoint) { e.Hang() },
		"because no client has": func(p *pathTest, e *Endpoint) {
			e.Beside(2)
			p.m.Isolate(2)
			p.m.Heal()
		},
		"used it since the first one began": func(p *pathTest, e *Endpoint) {
			p.visit(e)
			e.Hang()
		},
		"has reached the service (dial tcp": func(p *pathTest, e *Endpoint) {
			require.NoError(t, p.server.Close())
			e.Replies.Reset()
			conn, err := net.Dial("tcp", e.Addr)
			if err == nil {
				err = errors.Join(echo(conn, time.Minute), conn.Close())
			}
			requireReset(t, err)
		},
		"ResetOnce has affected nothing": func(p *pathTest, e *Endpoint) {
			p.connect(e)
			e.Replies.ResetOnce()
		},
		"no bytes came in that direction": func(p *pathTest, e *Endpoint) {
			e.Requests.ResetOnce()
			p.m.Heal()
			p.connect(e)
		},
	} {
		p := newPathTest(t)
		steps(p, p.endpoint(1))
		require.Contains(t, p.end(), want)
	}
}

func TestAnEndpointThatReachesNothingFailsTheTestIfItsContainerRan(t *testing.T) {
	for _, c := range []struct {
		down, faulted bool
		want          string
	}{{false, false, "it must listen at that port"}, {true, false, "^$"}, {true, true, `call m.Restart\(1\) first`}} {
		p := newPathTest(t)
		p.m.Fleet.(*threeContainers).down.Store(c.down)
		require.NoError(t, p.server.Close())
		e := p.endpoint(1)
		if c.faulted {
			e.Replies.Reset()
		}
		conn, err := net.Dial("tcp", e.Addr)
		if err == nil {
			err = errors.Join(echo(conn, time.Minute), conn.Close())
		}
		requireReset(t, err)
		require.Regexp(t, c.want, p.end())
	}
}

func TestAnIdleOrLaterClientCountsAsUse(t *testing.T) {
	p := newPathTest(t)
	idle, later := p.endpoint(1), p.endpoint(1)
	conn := p.connect(idle)
	idle.Hang()
	require.NoError(t, conn.Close())
	p.visit(later)
	later.Hang()
	later.Heal()
	p.visit(later)
	later.Reset()
	require.Empty(t, p.end())
}

func TestEachResetOnceHasItsOwnEnd(t *testing.T) {
	p := newPathTest(t)
	e := p.endpoint(1)
	a, b := p.connect(e), p.connect(e)
	e.Replies.ResetOnce()
	e.Replies.ResetOnce()
	requireReset(t, echo(a, time.Minute))
	require.Regexp(t, `reply of a:7 +until .*\n.* reply of a:7 +not repaired`, p.m.faults.timeline())
	requireReset(t, echo(b, time.Minute))
	p.connect(e)
	require.Empty(t, p.end())
}

func TestRandomFaultsLeaveThoseOfEndpointsInForce(t *testing.T) {
	p := newPathTest(t)
	before, during := p.endpoint(1), p.endpoint(1)
	before.Hang()
	p.m.RandomFaults(Mix{For: 100 * time.Millisecond, Seed: 1, Kinds: []FaultKind{Isolate}}, func(ctx context.Context) {
		during.Hang()
		<-ctx.Done()
	})
	require.Regexp(t, `Timeline from .*\n.* hang a:7 (?s:.*) isolate \d +until`, p.log)
	require.NotContains(t, p.log, "end of the test")
	require.True(t, p.hangs(before))
	require.True(t, p.hangs(during))
	p.m.Heal()
	p.connect(during)
	require.Empty(t, p.end())
}

func TestAClosedClientMakesRoomInAFullTunnel(t *testing.T) {
	p := newPathTest(t)
	held, release := context.WithCancel(t.Context())
	defer release()
	first := p.m.endpoint(1, 7, func(ctx context.Context) (proxy.Conn, error) {
		conn, err := p.tunnel.Dial(ctx, p.server.Addr().String())
		return onlyStream{conn, held, release}, err
	})
	second := p.m.endpoint(1, 7, func(ctx context.Context) (proxy.Conn, error) {
		if held.Err() == nil {
			return nil, protocol.ErrFull
		}
		return p.tunnel.Dial(ctx, p.server.Addr().String())
	})
	conn := p.connect(first)
	require.NoError(t, conn.CloseWrite())
	_, err := io.ReadFull(conn, make([]byte, len("bye")))
	require.NoError(t, err)
	p.connect(second)
	require.Empty(t, p.end())
}

// onlyStream fills a tunnel until its reset. Its server never closes.
type onlyStream struct {
	*base.Stream
	held    context.Context
	release context.CancelFunc
}

func (s onlyStream) Read(p []byte) (int, error) {
	n, err := s.Stream.Read(p)
	if errors.Is(err, io.EOF) {
		<-s.held.Done()
	}
	return n, err
}

func (s onlyStream) Reset() error {
	s.release()
	return s.Stream.Reset()
}

func TestAMistakeWithAnEndpointIsRefused(t *testing.T) {
	p := newPathTest(t)
	e := p.endpoint(1)
	for want, step := range map[string]func(){
		"only a mesh that labtest.Adopt made":    func() { p.m.Endpoint(1, 80) },
		"no container 4: the numbers are 1 to 3": func() { p.endpoint(4) },
		"beside: there is no container 0":        func() { e.Beside(0) },
		"from 1 to 65535, and is 65616":          func() { p.m.endpoint(1, 65616, nil) },
		"cannot be negative":                     func() { e.Replies.Delay(-time.Second) },
	} {
		require.Contains(t, p.failureOf(step), want)
	}
	require.Empty(t, p.end())
}

func TestALostTraceGetsNoID(t *testing.T) {
	p := newPathTest(t)
	collector := httptest.NewServer(http.NotFoundHandler())
	defer collector.Close()
	t.Setenv("OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf")
	p.m.TraceFaults(collector.URL)
	p.endpoint(1).Hang()
	require.NotEmpty(t, p.end())
	require.Contains(t, p.log, "Trace: the collector has not taken it")
}

func TestATestIsOneTrace(t *testing.T) {
	t.Setenv(jaegerVariable, "http://127.0.0.1:16686/")
	received := make(chan *tracepb.Span, 10)
	receiver, err := otlp.Listen(otlp.Config{Spans: func(_ *otlp.Resource, spans []*tracepb.Span) {
		for _, span := range spans {
			received <- span
		}
	}})
	require.NoError(t, err)
	defer receiver.Close()

	p := newPathTest(t)
	parent := trace.SpanFromContext(p.m.Context())
	require.True(t, parent.SpanContext().IsSampled())
	require.Same(t, otel.GetTracerProvider(), parent.TracerProvider(), "otelhttp takes its tracer from here")
	p.m.Isolate(2)
	p.m.Heal()
	p.m.TraceFaults(receiver.Endpoint())
	p.endpoint(1).Hang()
	require.NotEmpty(t, p.end())

	traceID, rootID := parent.SpanContext().TraceID(), parent.SpanContext().SpanID()
	require.Contains(t, p.log, "Trace: http://127.0.0.1:16686/trace/"+traceID.String()+"\n")
	require.Len(t, received, 3)
	repaired, root, open := <-received, <-received, <-received
	require.Equal(t, []string{"isolate 2", t.Name(), "hang a:7"}, []string{repaired.Name, root.Name, open.Name})
	require.Equal(t, traceID[:], root.TraceId)
	require.Equal(t, rootID[:], root.SpanId)
	require.Empty(t, root.ParentSpanId)
	require.Equal(t, tracepb.Status_STATUS_CODE_ERROR, root.Status.GetCode())
	for _, fault := range []*tracepb.Span{repaired, open} {
		require.Equal(t, root.TraceId, fault.TraceId)
		require.Equal(t, root.SpanId, fault.ParentSpanId)
		require.LessOrEqual(t, root.StartTimeUnixNano, fault.StartTimeUnixNano)
		require.LessOrEqual(t, fault.EndTimeUnixNano, root.EndTimeUnixNano)
	}
}
