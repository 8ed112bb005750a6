package tchearsay

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"syscall"
	"time"

	"github.com/testcontainers/testcontainers-go/wait"

	"hearsay/internal/dockerhost"
)

const (
	// pollEvery is how often a wait repeats its check. It is the default of Testcontainers.
	pollEvery = 100 * time.Millisecond
	// maxQuoted bounds how much of a peer's log or response an error quotes.
	maxQuoted = 1 << 10
)

// direct never uses a proxy from the environment, which cannot reach a container's published port.
var direct = &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}

// status has the fields of GET /status that the waits need.
type status struct {
	ID, Name, Root string
	Ready          bool
	Slots          struct{ Out, Links, In, Serve int }
	Links          []link
}

type link struct{ ID, Name, Dir string }

// fatalError is an error that waiting cannot cure.
type fatalError struct{ error }

func (e fatalError) Unwrap() error { return e.error }

// poll repeats a check until it succeeds or returns a fatalError. If ctx ends first, the error has the last failure.
func poll(ctx context.Context, check func() error) error {
	var last error
	for {
		err := check()
		if _, fatal := errors.AsType[fatalError](err); err == nil || fatal {
			return err
		}
		if last == nil || ctx.Err() == nil {
			last = err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", ctx.Err(), last)
		case <-time.After(pollEvery):
		}
	}
}

// readiness is the wait strategy of a peer. Unlike wait.ForHTTP it dials a host that was not guessed, uses no proxy, and
// reports why a peer has exited.
type readiness struct{ host string }

func (readiness) String() string { return "the peer to be ready" }

// WaitUntilReady implements wait.Strategy.
func (r readiness) WaitUntilReady(ctx context.Context, target wait.StrategyTarget) error {
	return poll(ctx, func() error {
		s, err := statusOf(ctx, target, r.host)
		if err == nil && !s.Ready {
			return errors.New("the peer is still looking for other peers")
		}
		return err
	})
}

func statusOf(ctx context.Context, target wait.StrategyTarget, host string) (status, error) {
	url, err := endpoint(ctx, target, "http", host, httpPort)
	if err == nil {
		var s status
		if s, err = getStatus(ctx, url); err == nil {
			return s, nil
		}
	}
	if state, unknown := target.State(ctx); unknown == nil && !state.Running {
		return status{}, fatalError{fmt.Errorf("the peer has exited with code %d: %s", state.ExitCode, lastLogLine(ctx, target))}
	}
	if errors.Is(err, syscall.ECONNREFUSED) {
		err = fmt.Errorf("%w; if the Docker engine is on another machine, name it in %s", err, dockerhost.OverrideVariable)
	}
	return status{}, err
}

func getStatus(ctx context.Context, url string) (s status, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/status", nil)
	if err != nil {
		return s, err
	}
	response, err := direct.Do(request)
	if err != nil {
		return s, err
	}
	defer func() { err = errors.Join(err, response.Body.Close()) }()
	if response.StatusCode == http.StatusOK {
		return s, json.NewDecoder(response.Body).Decode(&s)
	}
	body, _ := io.ReadAll(io.LimitReader(response.Body, maxQuoted)) // the status code suffices
	err = fmt.Errorf("the peer's API answers %s: %s", response.Status, strings.TrimSpace(string(body)))
	switch response.StatusCode {
	case http.StatusServiceUnavailable: // The peer is loading its data folder.
		return s, err
	case http.StatusBadRequest: // The peer expects TLS.
		err = fmt.Errorf("%w A peer with a key serves no plain HTTP: remove the key, or start it with testcontainers.Run", err)
	}
	return s, fatalError{err}
}

func lastLogLine(ctx context.Context, target wait.StrategyTarget) string {
	logs, err := target.Logs(ctx)
	if err != nil {
		return err.Error()
	}
	defer func() { _ = logs.Close() }() // nothing was written
	var last string
	for lines := bufio.NewScanner(logs); lines.Scan(); {
		last = cmp.Or(strings.TrimSpace(lines.Text()), last)
	}
	return last[:min(len(last), maxQuoted)]
}
