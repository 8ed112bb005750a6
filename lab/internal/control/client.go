package control

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/watch"
)

const (
	// answerWithin is how long a lab may take to say how it does, on a machine that is busy. It takes milliseconds.
	answerWithin = 15 * time.Second
	// askEvery is how often a lab that is about something longer is asked whether it is there.
	askEvery = 5 * time.Second
	// endsWithin is how long a lab may take to end: containers take longest.
	endsWithin = 30 * time.Second
)

// Client controls a running lab. Its errors are *Error if the lab answered. A long request goes on as long as the lab answers others.
type Client struct {
	note                     Note
	within, every, endWithin time.Duration
	lost                     error // why there is no lab to ask
}

func newClient(n Note) *Client { return &Client{n, answerWithin, askEvery, endsWithin, nil} }

// Dial finds the lab of that name or port, or the only one. If there is none, whatever the Client is asked returns why.
func Dial(which string) *Client {
	note, err := Find(which)
	c := newClient(note)
	if err != nil {
		c.lost = Misused(err)
	}
	return c
}

func (c *Client) URL() string { return "http://" + c.note.Addr + "/" }

func (c *Client) Status(ctx context.Context) (*Status, error) {
	var s Status
	return &s, c.ask(ctx, "/api/status", &s)
}

func (c *Client) Explain(ctx context.Context, message string) (*watch.Account, error) {
	var a watch.Account
	return &a, c.ask(ctx, "/api/explain?message="+url.QueryEscape(message), &a)
}

func (c *Client) Send(ctx context.Context, q SendRequest) (*Sent, error) {
	var s Sent
	return &s, c.tell(ctx, "/api/send", q, &s)
}

func (c *Client) Fault(ctx context.Context, q FaultRequest) (*Outcome, error) {
	var o Outcome
	return &o, c.tell(ctx, "/api/fault", q, &o)
}

// Down has the lab end, and returns when nothing is left of it.
func (c *Client) Down(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, c.endWithin,
		fmt.Errorf("the lab at %s was asked to stop and is still running after %v: its process is %d", c.URL(), c.endWithin, c.note.PID))
	defer cancel()
	resp, err := c.do(ctx, http.MethodPost, "/api/down", struct{}{})
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	// The answer comes at once, and its end with that of the lab.
	_, err = io.Copy(io.Discard, resp.Body)
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return nil // however it was cut off, the lab has ended
}

func (c *Client) ask(ctx context.Context, path string, into any) error {
	ctx, cancel := context.WithTimeoutCause(ctx, c.within,
		fmt.Errorf("the lab at %s does not answer within %v: its process, %d, is stuck or very busy", c.URL(), c.within, c.note.PID))
	defer cancel()
	return c.call(ctx, http.MethodGet, path, nil, into)
}

// tell has the lab do something, and waits as long as it takes.
func (c *Client) tell(ctx context.Context, path string, body, into any) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel(nil)
	wg.Go(func() {
		for (fleet.WallClock{}).Sleep(ctx, c.every) == nil {
			if _, err := c.Status(ctx); err != nil {
				cancel(err)
			}
		}
	})
	return c.call(ctx, http.MethodPost, path, body, into)
}

// direct asks no proxy, and leaves no connection open behind a command.
var direct = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

// maxAnswer bounds what is read of an answer: a status of ten thousand peers is below it.
const maxAnswer = 64 << 20

func (c *Client) call(ctx context.Context, method, path string, body, into any) error {
	resp, err := c.do(ctx, method, path, body)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if err := json.NewDecoder(io.LimitReader(resp.Body, maxAnswer)).Decode(into); err != nil {
		return c.failed(ctx, err)
	}
	return nil
}

// do sends a request. An answer that is none is an error.
func (c *Client) do(ctx context.Context, method, path string, body any) (*http.Response, error) {
	if c.lost != nil {
		return nil, c.lost
	}
	var data bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&data).Encode(body); err != nil {
			return nil, err
		}
	}
	r, err := http.NewRequestWithContext(ctx, method, "http://"+c.note.Addr+path, &data)
	if err != nil {
		return nil, err
	}
	r.Header.Set(TokenHeader, c.note.Token)
	r.Header.Set("Content-Type", "application/json")
	resp, err := direct.Do(r)
	if err != nil {
		return nil, c.failed(ctx, err)
	}
	if resp.StatusCode == http.StatusOK {
		return resp, nil
	}
	defer resp.Body.Close()
	e := &Error{Text: "the lab at " + c.URL() + " answers " + resp.Status, Exit: ExitFailed}
	json.NewDecoder(io.LimitReader(resp.Body, maxAnswer)).Decode(e)
	return nil, e
}

func (c *Client) failed(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return fmt.Errorf("the lab at %s does not answer: %w", c.URL(), err)
}
