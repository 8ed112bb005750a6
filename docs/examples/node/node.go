// Command node is a starter for docs/your-node.md. It speaks the protocol, and keeps nothing yet.
package main

import (
	"encoding/json"
	"log"
	"maps"
	"os"
	"slices"
	"time"
)

type message struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body body   `json:"body"`
}

// body has the fields of broadcast and of errors. Add those of other messages.
type body struct {
	Type      string              `json:"type"`
	MsgID     int                 `json:"msg_id,omitzero"`
	InReplyTo int                 `json:"in_reply_to,omitzero"`
	NodeID    string              `json:"node_id,omitzero"`
	NodeIDs   []string            `json:"node_ids,omitzero"`
	Topology  map[string][]string `json:"topology,omitzero"`
	Message   *int                `json:"message,omitzero"`
	Messages  []int               `json:"messages,omitzero"`
	Code      int                 `json:"code,omitzero"`
	Text      string              `json:"text,omitzero"`
}

// node needs no lock: one goroutine calls handle and tick.
type node struct {
	name      string
	nodeIDs   []string
	neighbors []string
	values    map[int]bool
	lastMsgID int
	callbacks map[int]func(body) // by msg_id
}

func (n *node) handle(m message) {
	if callback := n.callbacks[m.Body.InReplyTo]; callback != nil {
		delete(n.callbacks, m.Body.InReplyTo)
		callback(m.Body)
		return
	}
	switch m.Body.Type {
	case "init":
		n.name = m.Body.NodeID
		n.nodeIDs = m.Body.NodeIDs
		n.reply(m, body{})
	case "topology":
		n.neighbors = m.Body.Topology[n.name]
		log.Println("my neighbors are", n.neighbors)
		n.reply(m, body{})
	case "broadcast":
		// Exercise 1: keep *m.Body.Message.
		n.reply(m, body{})
	case "read":
		n.reply(m, body{Messages: slices.AppendSeq([]int{}, maps.Keys(n.values))})
	case "error":
		log.Println("error from", m.Src, m.Body.Code, m.Body.Text)
	default:
		log.Fatalf("handle has no case for the type %q", m.Body.Type)
	}
}

// tick runs five times a second. Exercise 3 needs it.
func (n *node) tick() {}

func (n *node) send(dest string, b body) {
	if err := json.NewEncoder(os.Stdout).Encode(message{Src: n.name, Dest: dest, Body: b}); err != nil {
		log.Fatal(err)
	}
}

// RPC sends a request, and later calls callback with the answer, which may be an error. A cut can drop either.
func (n *node) RPC(dest string, b body, callback func(answer body)) {
	n.lastMsgID++
	b.MsgID = n.lastMsgID
	n.callbacks[b.MsgID] = callback
	n.send(dest, b)
}

// reply answers a request of the type x with x_ok.
func (n *node) reply(request message, b body) {
	b.Type = request.Body.Type + "_ok"
	b.InReplyTo = request.Body.MsgID
	n.send(request.Src, b)
}

func receive(inbox chan<- message) {
	defer close(inbox)
	for in := json.NewDecoder(os.Stdin); in.More(); {
		var m message
		if err := in.Decode(&m); err != nil {
			log.Fatal(err)
		}
		inbox <- m
	}
}

func main() {
	n := &node{values: map[int]bool{}, callbacks: map[int]func(body){}}
	inbox := make(chan message)
	go receive(inbox)
	ticks := time.Tick(200 * time.Millisecond)
	for {
		select {
		case m, open := <-inbox:
			if !open {
				return
			}
			n.handle(m)
		case <-ticks:
			n.tick()
		}
	}
}
