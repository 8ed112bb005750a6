package mqtt

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
	"hearsay/peer/mqtt/internal/mqtttest"
	"hearsay/peer/node"
)

const mosquittoProgram = "/usr/sbin/mosquitto"

// The names from which files, clients and topics are generated.
var (
	userNames = []string{"a", "b", "a/b", "a+b", "a b", "%c", "$a", "ä", "a\u00a0"}
	clientIDs = []string{"a", "b", "a/b", "+", "a#", "%u", "$a", "/"}
	levels    = []string{"a", "a", "b", "a b", "$a", "ä", ""}
)

func generatePath(random *rand.Rand, names []string) string {
	path := pick(random, names...)
	for path == "" || random.IntN(3) == 0 {
		path += "/" + pick(random, names...)
	}
	return path
}

// generateACL ends with the user root, who may write all topics.
func generateACL(random *rand.Rand) string {
	var lines []string
	for range 5 + random.IntN(25) {
		filter := generatePath(random, append([]string{"+", "+", "%u", "%c", "%u", "%c", "a%u"}, levels...))
		filter = pick(random, filter, filter+"/#", filter+"/#", "#")
		right := pick(random, "read ", "write ", "readwrite ", "readwrite  ", "deny ", "")
		if right == "" && strings.Contains(filter, " ") {
			continue
		}
		line := pick(random, "topic "+right+filter, "topic  "+right+filter, "pattern "+right+filter, "user "+pick(random, userNames...), "#topic #")
		lines = append(lines, line+pick(random, "", " ", "\r"))
	}
	return strings.Join(lines, "\n") + "\nuser root\ntopic #\ntopic $a/#\n"
}

// runMosquitto returns a function that connects to it.
func runMosquitto(t *testing.T, cfg *Config) func() net.Conn {
	nightly.Long(t)
	dir, err := os.MkdirTemp("", "mq") // the path of a socket must be short
	must(t, err)
	path := filepath.Join(dir, "socket")
	settings := fmt.Sprintf("user root\nlistener 0 %s\nallow_anonymous %v\npassword_file %s\nacl_file %s\n", path, cfg.Anonymous, cfg.Passwords, cfg.ACL)
	cmd := exec.CommandContext(t.Context(), mosquittoProgram, "-c", writeFile(t, filepath.Join(dir, "conf"), settings))
	must(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Wait() // it was killed
		must(t, os.RemoveAll(dir))
	})
	return func() net.Conn { return dialPatiently(t, "unix", path) }
}

func dialPatiently(t *testing.T, network, addr string) net.Conn {
	var conn net.Conn
	testkit.Succeeds(t, time.Minute, "the broker listens", func() (err error) {
		conn, err = net.Dial(network, addr)
		return err
	})
	return conn
}

// rightsAt lists what a broker lets a client do. Each of the topics is retained there. It waits for as many as are expected.
func rightsAt(t *testing.T, conn net.Conn, id string, login option, topics []string, expected int) (rights []string, readable int) {
	defer func() { _ = conn.Close() }()
	d := try(t, conn, id, login)
	if d.connack.Reason != packet.Success {
		return nil, 0
	}
	for _, topic := range topics {
		if !d.publish(packet.Packet{Topic: topic, QoS: 1}).Failed() {
			rights = append(rights, "write "+topic)
		}
	}
	d.subscribe(0, "#", "$a/#")
	for began := time.Now(); ; {
		d.write(&packet.Packet{Type: packet.Pingreq}) // Mosquitto answers it after the retained messages
		d.answer(packet.Pingresp)
		if len(d.messages) >= expected || time.Since(began) > time.Minute {
			break
		}
	}
	d.patience = 2 * time.Millisecond // for one too many
	got := d.take()
	for len(d.messages) > 0 {
		got = append(got, <-d.messages)
	}
	for _, m := range got {
		rights = append(rights, "read "+m.Topic)
	}
	slices.Sort(rights)
	return append(rights, "log in"), len(got)
}

func TestCopiedFilesAllowAndRefuseWhatMosquittoDoes(t *testing.T) {
	testkit.Slow(t)
	need(t, "mosquitto", "which", mosquittoProgram, "mosquitto_passwd")
	n := mqtttest.LoneNode(t)
	var topics []string
	for random := rand.New(rand.NewPCG(0, 0)); len(topics) < 30; {
		if topic := generatePath(random, levels); !slices.Contains(topics, topic) {
			topics = append(topics, topic)
		}
	}
	for seed := range seeds(8, 300) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { compareWithMosquitto(t, n, rand.New(rand.NewPCG(seed, 1)), topics) })
	}
}

func compareWithMosquitto(t *testing.T, n *node.Node, random *rand.Rand, topics []string) {
	dir, acl := t.TempDir(), generateACL(random)
	cfg := Config{
		Listen: []string{"127.0.0.1:0"}, Anonymous: random.IntN(2) == 0,
		Passwords: writeFile(t, filepath.Join(dir, "passwords"), passwordsOf(t, "root")), ACL: writeFile(t, filepath.Join(dir, "acl"), acl),
	}
	passwords := map[string]string{}
	for _, user := range userNames {
		passwords[user] = pick(random, "secret", "secret", "a:b c", "ä", "")
		_, err := run(t, "", "mosquitto_passwd", "-H", pick(random, "sha512", "sha512-pbkdf2"), "-b", cfg.Passwords, user, passwords[user])
		must(t, err)
	}
	server, err := Start(n, cfg)
	must(t, err)
	defer server.Close()
	ours := func() net.Conn { return dialPatiently(t, "tcp", server.listeners[0].Addr().String()) }
	theirs := runMosquitto(t, &cfg)
	for _, conn := range []net.Conn{ours(), theirs()} {
		root := try(t, conn, "root", as("root", "secret"))
		for _, topic := range topics {
			root.publish(packet.Packet{Topic: topic, QoS: 1, Retain: true, Payload: []byte("x")})
		}
		must(t, conn.Close())
	}
	for range 25 {
		id, user := pick(random, clientIDs...), pick(random, append([]string{"", "", "unknown"}, userNames...)...)
		password := pick(random, passwords[user], passwords[user], passwords[user], "secret", "")
		saysEmpty := random.IntN(3) == 0
		login := func(p *packet.Packet) {
			as(user, password)(p)
			p.Login.HasUser = user != "" || saysEmpty
			p.Login.HasPassword = password != "" || saysEmpty
		}
		want, readable := rightsAt(t, theirs(), id, login, topics, 0)
		if got, _ := rightsAt(t, ours(), id, login, topics, readable); !slices.Equal(got, want) {
			t.Fatalf("client %q, user %q, password %q (%v):\npeer      %q\nMosquitto %q\n%s", id, user, password, saysEmpty, got, want, acl)
		}
	}
}
