//go:build unix

package hook

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/peer/node"
	"hearsay/peer/node/nodetest"
)

func TestAMessageIsSavedAlthoughEarlierOnesAreLost(t *testing.T) {
	nightly.Long(t)
	folder := filepath.Join(t.TempDir(), "data")
	n, err := node.Start(node.Config{Data: folder, SyncEvery: time.Second, RetainBytes: node.MinRetainBytes, Listen: nodetest.Addr(t), NoMulticast: true})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = n.Close() }()
	if err := errors.Join(publish(n, &Request{}, &Reply{}), os.RemoveAll(folder)); err != nil {
		t.Fatal(err)
	}
	for range 3000 {
		if _, err := n.Publish(t.Context(), make([]byte, 1000)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Mkdir(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	var reply Reply
	for end := time.Now().Add(time.Minute); reply.Published == nil; time.Sleep(50 * time.Millisecond) {
		if err := publish(n, &Request{}, &reply); err != nil && time.Now().After(end) {
			t.Fatal(err)
		}
	}
	if err := n.Sync(t.Context()); !errors.Is(err, node.ErrNotSaved) {
		t.Errorf("no message was lost: %v", err)
	}
}

func TestTheLabsSendDoesNotWaitForANeighbor(t *testing.T) {
	var log bytes.Buffer
	n, err := node.Start(node.Config{Copies: 1, Listen: nodetest.Addr(t), NoMulticast: true, Log: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil {
		t.Fatal(err)
	}
	err = publish(n, &Request{}, &Reply{})
	_ = n.Close() // It is alone, so the message is unsent.
	if err != nil || strings.Contains(log.String(), "no neighbor has confirmed") {
		t.Errorf("the send returns %v, and the node logs:\n%s", err, &log)
	}
}
