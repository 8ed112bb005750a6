package laptop

import (
	"encoding/json"
	"fmt"
	"log"
	"maps"
	"os"
	"os/exec"
	"slices"
	"sync"
	"time"
)

// roles are what this program is in place of a test, by its first argument.
var roles = map[string]func(args []string){
	"node": func([]string) { gossip() },
	// A node with a child. Both report to the census in args.
	"parent": func(args []string) {
		check(exec.Command(os.Args[0], "child", args[0]).Start())
		go beat(args[0])
		gossip()
	},
	"child": func(args []string) { beat(args[0]) },
	// A node that first computes for longer than the lab waits for an idle one.
	"compiler": func([]string) {
		for began := time.Now(); time.Since(began) < 13*time.Second; {
		}
		gossip()
	},
	"silent": func([]string) { time.Sleep(time.Hour) },
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

type message struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body body   `json:"body"`
}

type body struct {
	Type      string              `json:"type"`
	MsgID     *int                `json:"msg_id,omitzero"`
	InReplyTo *int                `json:"in_reply_to,omitzero"`
	Topology  map[string][]string `json:"topology,omitzero"`
	Message   *int                `json:"message,omitzero"`
	Messages  []int               `json:"messages,omitzero"`
}

// node sends all its values to its neighbors, again and again.
type node struct {
	mu        sync.Mutex
	name      string
	neighbors []string
	values    map[int]bool
}

func gossip() {
	n := &node{values: map[int]bool{}}
	go func() {
		for range time.Tick(200 * time.Millisecond) {
			n.tick()
		}
	}()
	for in := json.NewDecoder(os.Stdin); in.More(); {
		var m message
		check(in.Decode(&m))
		n.handle(m)
	}
}

func (n *node) tick() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, neighbor := range n.neighbors {
		n.send(neighbor, body{Type: "gossip", Messages: n.list()})
	}
}

func (n *node) handle(m message) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.name = m.Dest
	reply := body{Type: m.Body.Type + "_ok", InReplyTo: m.Body.MsgID}
	switch m.Body.Type {
	case "topology":
		n.neighbors = m.Body.Topology[n.name]
	case "broadcast":
		n.values[*m.Body.Message] = true
	case "read":
		reply.Messages = n.list()
	case "gossip":
		for _, value := range m.Body.Messages {
			n.values[value] = true
		}
		return
	}
	n.send(m.Src, reply)
}

func (n *node) list() []int { return slices.AppendSeq([]int{}, maps.Keys(n.values)) }

// send ends its line as Python does on Windows.
func (n *node) send(dest string, b body) {
	line, err := json.Marshal(message{Src: n.name, Dest: dest, Body: b})
	check(err)
	fmt.Printf("%s\r\n", line)
}
