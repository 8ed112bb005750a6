// Command cache is one instance of a service that caches a shared database. When one instance writes, the others drop
// their copy. The database is a folder here, and the requests are lines of standard input: "get KEY" and "set KEY VALUE".
package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"strings"
	"sync"

	"hearsay/peer/node"
)

// prefix begins the topic that says that a key has changed.
const prefix = "invalidate/"

type cache struct {
	database *os.Root
	bus      *node.Node

	mu     sync.Mutex
	copies map[string]string
}

// get holds the lock while it reads, so that an invalidation cannot come between the read and the copy.
func (c *cache) get(key string) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if value, ok := c.copies[key]; ok {
		return value + " (cached)", nil
	}
	value, err := c.database.ReadFile(key)
	if err != nil {
		return "", err
	}
	c.copies[key] = string(value)
	return string(value), nil
}

// set writes first, so that an instance that drops its copy finds the new value.
func (c *cache) set(ctx context.Context, key, value string) error {
	if err := c.database.WriteFile(key, []byte(value), 0o644); err != nil {
		return err
	}
	c.drop(key)
	// Send only queues the message, so a crash can lose it. With Copies: 2, Send would wait until a
	// neighbor has it, and fail without one.
	_, err := c.bus.Send(ctx, node.Post{Topic: prefix + key})
	return err
}

func (c *cache) drop(key string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.copies, key)
}

// follow drops the copies that other instances invalidate, until the node is closed.
func (c *cache) follow(ctx context.Context, changes *node.Subscription) {
	for m := range changes.All(ctx) {
		c.drop(strings.TrimPrefix(m.Topic, prefix))
	}
	if err := changes.Err(); !errors.Is(err, node.ErrClosed) {
		log.Fatalf("the cache gets no more invalidations: %v", err)
	}
}

// distrust empties the cache whenever messages were lost, since any copy may then be stale.
func (c *cache) distrust(changes *node.Subscription) {
	for range changes.Losses() {
		c.mu.Lock()
		clear(c.copies)
		c.mu.Unlock()
	}
}

func (c *cache) serve(ctx context.Context, request string) (string, error) {
	verb, rest, _ := strings.Cut(request, " ")
	key, value, _ := strings.Cut(rest, " ")
	switch verb {
	case "get":
		return c.get(key)
	case "set":
		return "ok", c.set(ctx, key, value)
	}
	return "", fmt.Errorf("%q is neither get KEY nor set KEY VALUE", request)
}

func run(ctx context.Context, folder string, cfg node.Config) error {
	database, err := os.OpenRoot(folder)
	if err != nil {
		return err
	}
	bus, err := node.Start(cfg)
	if err != nil {
		return err
	}
	changes, err := bus.Listen(node.ListenOptions{Topics: []string{prefix + "#"}})
	if err != nil {
		return err
	}
	c := &cache{database: database, bus: bus, copies: map[string]string{}}
	go c.follow(ctx, changes)
	go c.distrust(changes)

	for requests := bufio.NewScanner(os.Stdin); requests.Scan(); {
		answer, err := c.serve(ctx, requests.Text())
		if err != nil {
			answer = "error: " + err.Error()
		}
		fmt.Println(answer)
	}
	return bus.Close()
}

func main() {
	var cfg node.Config
	folder := flag.String("database", ".", "the `folder` that all instances share")
	flag.StringVar(&cfg.Listen, "listen", "", "the `address` for links")
	flag.Func("join", "the `address` of another instance, in place of multicast", func(addr string) error {
		cfg.Join = append(cfg.Join, addr)
		cfg.NoMulticast = true
		return nil
	})
	flag.Parse()
	if err := run(context.Background(), *folder, cfg); err != nil {
		log.Fatal(err)
	}
}
