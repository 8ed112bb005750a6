//go:build unix

package compat_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/testkit"
	"hearsay/peer/node"
	"hearsay/peer/node/nodetest"
)

// bridgeLettersOpen has the bridge of one release store two refused events as dead letters. The second is so large that it is stored
// in parts. With that folder, a peer of the other release must deliver both whole, and must not send the events again.
func bridgeLettersOpen(t *testing.T, writer, reader build) {
	testkit.NeedTool(t, "mosquitto_sub", "mosquitto-clients")
	acl := filepath.Join(t.TempDir(), "acl")
	must(t, os.WriteFile(acl, []byte("topic readwrite #\ntopic deny sales/secret\n"), 0o600))
	officeAddr := nodetest.Addr(t)
	office := newSaver(t, "office")
	office.flags = append(office.flags, "--mqtt", officeAddr, "--mqtt-acl", acl)
	addr := nodetest.Addr(t)
	shop := newSaver(t, "shop")
	shop.flags = append(shop.flags, "--mqtt", addr, "--bridge", officeAddr, "--bridge-id", "shop7", "--bridge-out", "sales/#")
	office.start(t, writer.peer)
	values{}.await(t, office) // until its peer answers
	shop.start(t, writer.peer)
	shop.post(t, node.Post{Topic: "sales/1", Text: []byte("paid")})
	office.wantTopics(t, []string{"sales/1"})

	output(t, "mosquitto_sub", mosquittoFlags(t, addr, "-c", "-i", "janitor", "-t", "$dead/bridge/#", "-E", "-W", "60")...)
	large := strings.Repeat("0123456789", 10_000)
	shop.post(t, node.Post{Topic: "sales/secret", Key: "s1", Headers: []node.Header{{Key: "unit", Value: "€"}}, Text: []byte("small")})
	output(t, "mosquitto_pub", mosquittoFlags(t, addr, "-t", "sales/secret", "-m", large)...)
	written := shop.letters(t, 2)
	shop.stop(t)

	office.restartAs(t, reader)
	shop.start(t, reader.peer)
	shop.post(t, node.Post{Topic: "sales/2", Text: []byte("paid")})
	office.wantTopics(t, []string{"sales/1", "sales/2"})
	shop.wantLetters(t, written)
	got := output(t, "mosquitto_sub", mosquittoFlags(t, addr, "-c", "-i", "janitor", "-t", "unused", "-C", "2", "-W", "60")...)
	if want := "small\n" + large + "\n"; string(got) != want {
		t.Errorf("an MQTT client gets %d bytes of the letters, want %d: %.50q", len(got), len(want), got)
	}
}

// shareLettersOpen has a job crash the client of a shared subscription at a peer of one release. With that folder, a peer of the other
// release must have the dead letter, list the job as discarded, and continue with the next job.
func shareLettersOpen(t *testing.T, writer, reader build) {
	testkit.NeedTool(t, "mosquitto_sub", "mosquitto-clients")
	addr := nodetest.Addr(t)
	till := newSaver(t, "till")
	till.flags = append(till.flags, "--mqtt", addr, "--mqtt-max-attempts", "1")
	worker := mosquittoFlags(t, addr, "-c", "-i", "worker", "-t", "$share/billing/jobs/#", "-W", "60")
	till.start(t, writer.peer)
	testkit.Succeeds(t, patience, "the worker subscribes", func() error { return command("mosquitto_sub", slices.Concat(worker, []string{"-E"})...).Run() })
	till.post(t, node.Post{Topic: "jobs/1", Text: []byte("poison")})
	crashOnFirstJob(t, addr, "worker")
	written := till.letters(t, 1)
	discarded := till.awaitGivenUp(t)
	till.stop(t)

	till.start(t, reader.peer)
	till.post(t, node.Post{Topic: "jobs/2", Text: []byte("good")})
	if got := till.awaitGivenUp(t); got != discarded {
		t.Errorf("the group's error is %q, and was %q", got, discarded)
	}
	if got := output(t, "mosquitto_sub", slices.Concat(worker, []string{"-C", "1"})...); string(got) != "good\n" {
		t.Errorf("the worker continues with %q", got)
	}
	till.wantLetters(t, written)
}

func mosquittoFlags(t *testing.T, addr string, more ...string) []string {
	host, port, err := net.SplitHostPort(addr)
	must(t, err)
	return slices.Concat([]string{"-h", host, "-p", port, "-q", "1"}, more)
}

// crashOnFirstJob resumes an MQTT session, and closes the connection when a message arrives, without acknowledging it.
func crashOnFirstJob(t *testing.T, addr, clientID string) {
	conn, err := net.Dial("tcp", addr)
	must(t, err)
	defer func() { must(t, conn.Close()) }()
	must(t, conn.SetDeadline(time.Now().Add(patience)))
	connect := packet.Packet{Type: packet.Connect, Login: &packet.Login{Version: packet.V311, ClientID: clientID}}
	_, err = conn.Write(packet.Append(nil, &connect, packet.V311))
	must(t, err)
	packets := packet.Reader{From: conn, Version: packet.V311, Limit: 1 << 20}
	for p := (packet.Packet{}); p.Type != packet.Publish; {
		must(t, packets.Read(&p))
	}
}

// letter is what must survive of a dead letter.
type letter struct {
	ID      string
	Topic   string
	Headers map[string]string
	Text    string
}

// letters waits until the peer's log has exactly count dead letters, and returns them.
func (m *machine) letters(t *testing.T, count int) (list []letter) {
	t.Helper()
	testkit.Succeeds(t, patience, m.name+" has its dead letters", func() error {
		list = nil
		printed, err := command(m.process.Path, "listen", "$dead/#", "--via", m.apiAddr, "--history", "--until", "now", "--allow-alone", "--json").Output()
		if err != nil {
			return err
		}
		for line := range bytes.Lines(printed) {
			var l letter
			must(t, json.Unmarshal(line, &l))
			list = append(list, l)
		}
		if len(list) != count {
			return fmt.Errorf("it has %d, want %d", len(list), count)
		}
		return nil
	})
	return list
}

func (m *machine) wantLetters(t *testing.T, want []letter) {
	t.Helper()
	for i, got := range m.letters(t, len(want)) {
		if got.Headers["dead-id"] == "" || !reflect.DeepEqual(got, want[i]) {
			t.Errorf("a dead letter is\n%.500v\nand was\n%.500v", got, want[i])
		}
	}
}

// awaitGivenUp waits until the peer lists a group that has discarded a message, and returns that group's error.
func (m *machine) awaitGivenUp(t *testing.T) (text string) {
	t.Helper()
	testkit.Succeeds(t, patience, "a group has discarded a message", func() error {
		list, err := m.client.Readers(t.Context())
		i := slices.IndexFunc(list, func(r node.Reader) bool { return r.Group && r.GaveUp })
		if i < 0 {
			return fmt.Errorf("the readers are %+v (%v)", list, err)
		}
		text = list[i].LastError
		return nil
	})
	return text
}
