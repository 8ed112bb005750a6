package hook

import (
	"io"
	"sync"
	"time"

	"hearsay/peer/node"
)

// Embedded is a node in the lab's own process, with its Session. It stands in for the process of a peer that is started
// with --lab.
type Embedded struct {
	Node *node.Node

	session *Session
	pause   PauseFunc

	mu     sync.Mutex
	resume chan struct{} // nil unless it is paused
}

// PauseFunc stops a node's loop until a channel is closed. Start in package node hands one to a Network that has the method
// StartNode(node.Config, PauseFunc) (*node.Node, error), and leaves the start to that.
type PauseFunc = func(n *node.Node, until <-chan struct{}) bool

// lastWordsFor is how long the lab may take to read the last events of a node that has ended.
const lastWordsFor = 2 * time.Second

// Embed starts a node under the rules of the lab that writes in and reads out. It returns once the lab has let the node
// begin. It closes out when the node has ended, or has not started. Api is where the caller will serve the node's API.
func Embed(cfg node.Config, pause PauseFunc, api string, in io.Reader, out io.WriteCloser) (*Embedded, error) {
	if cfg.Keys != nil {
		cfg.ID = cfg.Keys.ID()
	}
	if cfg.ID == "" {
		cfg.ID = node.NewID()
	}
	s := Open(Hello{ID: string(cfg.ID), Name: cfg.Name, API: api}, in, out)
	end := func() {
		s.network.law.end()
		s.Close(lastWordsFor)
		_ = out.Close() // a pipe
	}
	cfg.Network = s.Network(node.SystemNetwork())
	cfg.Watch = both(s.Tell, cfg.Watch)
	n, err := node.Start(cfg)
	if err != nil {
		end()
		return nil, err
	}
	s.Serve(n)
	go func() {
		<-n.Done()
		_ = n.Close() // waits for its goodbye; the caller's own Close reports what was not sent
		end()
	}()
	return &Embedded{Node: n, session: s, pause: pause}, nil
}

// both calls two functions with each event. The second may be nil.
func both(first, second func(node.Event)) func(node.Event) {
	if second == nil {
		return first
	}
	return func(e node.Event) {
		first(e)
		second(e)
	}
}

// Pause stops the node as SIGSTOP would stop its process. It reports false if the node has ended.
func (e *Embedded) Pause() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.resume != nil {
		return true
	}
	e.resume = make(chan struct{})
	return e.pause(e.Node, e.resume)
}

// Resume lets a paused node go on.
func (e *Embedded) Resume() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.resume != nil {
		close(e.resume)
		e.resume = nil
	}
}

// Kill resets the node's connections, so that it hands nothing on and says no goodbye, and closes it.
func (e *Embedded) Kill() {
	law := &e.session.network.law
	_ = law.set(Rules{CutAll: true}) // valid rules
	law.end()
	_ = e.Node.Close() // what was not sent is lost, as it should be
}
