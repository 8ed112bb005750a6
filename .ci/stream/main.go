//go:build unix

// Stream sends messages from one node to a reader at another node, on loopback. It prints four figures: messages per
// second, nanoseconds of processor time per message, allocations per message, and allocated bytes per message. The last three
// cover both nodes together.
//
// .ci/speed also builds this program against the source of a release, so it may use only the API of that release.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"path/filepath"
	"reflect"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"

	"hearsay/peer/node"
)

const (
	// messages is enough to fill the log three times, so that eviction is measured too.
	messages = 1_000_000
	size     = 100
	// maxLead is how many messages the publisher may be ahead of the reader. It is a third of the log, so the reader misses
	// nothing.
	maxLead = 100_000
	// patience is the timeout of a run.
	patience = 5 * time.Minute
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("stream: ")
	data := flag.String("data", "", "a folder in which both nodes make their data folders")
	count := flag.Int("topics", 0, "how many topics to use in turn, with Send and a reader's filter; 0 uses Publish")
	flag.Parse()
	var topics []string
	for i := range *count {
		topics = append(topics, fmt.Sprintf("prices/%d/milk", i))
	}
	if err := measure(*data, topics); err != nil {
		log.Fatal(err)
	}
}

func measure(data string, topics []string) error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	publisher, err := start("publisher", data)
	if err != nil {
		return err
	}
	defer func() { _ = publisher.Close() }() // ignore the error: the reader has already counted the messages
	receiver, err := start("receiver", data, publisher.Addr().String())
	if err != nil {
		return err
	}
	defer func() { _ = receiver.Close() }() // ignore the error: the receiver has published nothing
	if err := publisher.WaitForPeer(ctx); err != nil {
		return err
	}

	before := readUsage()
	if err := stream(ctx, publisher, receiver, topics); err != nil {
		return err
	}
	after := readUsage()
	fmt.Println(
		messages/after.at.Sub(before.at).Seconds(),
		float64(after.processor-before.processor)/messages,
		float64(after.memory.Mallocs-before.memory.Mallocs)/messages,
		float64(after.memory.TotalAlloc-before.memory.TotalAlloc)/messages,
	)
	return nil
}

func start(name, data string, join ...string) (*node.Node, error) {
	config := node.Config{Name: name, Listen: "127.0.0.1:0", NoMulticast: true, Join: join, Log: slog.New(slog.DiscardHandler)}
	// Enable huge pages, as the peer program does. Use reflection, because this file is also built against releases that lack
	// the field. Those releases always use huge pages.
	if field := reflect.ValueOf(&config).Elem().FieldByName("HugePages"); field.IsValid() {
		field.SetBool(true)
	}
	if data != "" {
		config.Data = filepath.Join(data, name)
		// With SyncEvery, Publish does not wait for the disk. Nor does it in the releases that lack the field.
		if field := reflect.ValueOf(&config).Elem().FieldByName("SyncEvery"); field.IsValid() {
			field.SetInt(int64(time.Second))
		}
	}
	return node.Start(config)
}

// stream sends the messages. It returns when the reader has received all of them, and both nodes have synced them to disk.
func stream(ctx context.Context, publisher, receiver *node.Node, topics []string) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var options node.ListenOptions
	if topics != nil {
		options.Topics = []string{"prices/#"}
	}
	reader, err := receiver.Listen(options)
	if err != nil {
		return err
	}
	var received atomic.Int64
	go func() {
		if err := publish(ctx, publisher, topics, &received); err != nil {
			cancel(err)
		}
	}()
	for received.Load() < messages {
		batch, err := reader.Next(ctx)
		if err != nil {
			return errors.Join(err, context.Cause(ctx))
		}
		if missed := reader.Missed(); missed > 0 {
			return fmt.Errorf("the reader has missed %d messages", missed)
		}
		received.Add(int64(len(batch)))
	}
	return errors.Join(awaitDisk(ctx, publisher), awaitDisk(ctx, receiver))
}

func publish(ctx context.Context, n *node.Node, topics []string, received *atomic.Int64) error {
	text := make([]byte, size)
	for published := range int64(messages) {
		for published-received.Load() > maxLead && ctx.Err() == nil {
			time.Sleep(time.Millisecond)
		}
		var err error
		if topics == nil {
			_, err = n.Publish(ctx, text)
		} else {
			_, err = n.Send(ctx, node.Post{Topic: topics[published%int64(len(topics))], Text: text})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// awaitDisk waits until a node with a data folder has synced all that it has.
func awaitDisk(ctx context.Context, n *node.Node) error {
	if !n.Saves() {
		return nil
	}
	for {
		status, err := n.Status(ctx)
		if err = errors.Join(err, n.Sync(ctx)); err != nil {
			return err
		}
		if status.Disk.Skipped > 0 {
			return fmt.Errorf("%d messages left the log before the disk took them: measure on a quieter machine", status.Disk.Skipped)
		}
		if status.Disk.BacklogBytes == 0 {
			return nil
		}
	}
}

// usage is the resource usage of this process up to one moment.
type usage struct {
	at        time.Time
	processor time.Duration
	memory    runtime.MemStats
}

func readUsage() usage {
	var system syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &system); err != nil {
		log.Fatal(err)
	}
	u := usage{at: time.Now(), processor: time.Duration(system.Utime.Nano() + system.Stime.Nano())}
	runtime.ReadMemStats(&u.memory)
	return u
}
