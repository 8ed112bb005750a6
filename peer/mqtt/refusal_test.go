package mqtt

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/peer/internal/format/access"
	"hearsay/peer/mqtt/internal/gate"
	"hearsay/peer/mqtt/internal/transport"
	"hearsay/peer/node"
)

func TestABadPacketEndsOnlyItsClientWithAReason(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		good := p.connect("good")
		good.subscribe(1, "t")
		for bytes, reason := range map[string]packet.Reason{
			"\x36\x06\x00\x01t\x00\x01\x00":     packet.Malformed,
			"\x30\xff\xff\xff\x7f":              packet.TooLarge,
			"\xd0\x00":                          packet.ProtocolError,
			"\x30\x07\x00\x01t\x03\x23\x00\x01": packet.BadAlias,
			"\x30\x04\x00\x01#\x00":             packet.BadTopic,
		} {
			for range 3 {
				d := p.connect("bad")
				_, _ = d.conn.Write([]byte(bytes))
				d.wantEnd(reason)
			}
		}
		good.say("t", "fine")
		good.want("fine")
		if got := p.status().MQTT.Refused["malformed"]; got != 6 || l.lines("reason=malformed") != 1 {
			l.t.Errorf("%d are counted, in %d lines", got, l.lines("reason=malformed"))
		}
	})
}

func TestWhatIsNotOfferedIsAnnouncedAndRefused(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		d := p.connect("", persistent)
		announced := d.connack.Properties
		if _, named := announced.Find(packet.AssignedClientID); !named || announced.Number(packet.SharedAvailable, 1) != 1 ||
			announced.Number(packet.MaximumPacketSize, 0) != 4<<20+gate.PacketRoom || announced.Number(packet.SessionExpiry, 0) != transport.MaxExpiry {
			l.t.Errorf("CONNACK has %+v", announced)
		}
		got := d.subscribe(1, "$share/g", "a/#/b", "$hearsay/#", strings.Repeat("x", 256), "$SYS/#")
		if !slices.Equal(got, []packet.Reason{packet.BadFilter, packet.BadFilter, packet.NotAuthorized, packet.BadFilter, 1}) {
			l.t.Errorf("SUBACK has %#x", got)
		}
		if got := d.subscribe(1, numbered(1, maxFilters)...); got[0] != packet.QuotaExceeded {
			l.t.Errorf("filters beyond the limit get %#x", got[0])
		}
		var long []string
		for i := range 1000 {
			long = append(long, sessions.Hash(numbered(i, i)[0])+sessions.Hash(numbered(-i, -i)[0])+sessions.Hash(noise(i)))
		}
		if got := d.subscribe(1, long...); got[0] != packet.QuotaExceeded {
			l.t.Errorf("filters beyond the record get %#x", got[0])
		}
		for topic, want := range map[string]packet.Reason{"$SYS/x": packet.NotAuthorized, sessions.Topics + "x": packet.NotAuthorized, "a/+": packet.BadTopic} {
			if got := d.publish(packet.Packet{Topic: topic, QoS: 1}); got != want {
				l.t.Errorf("%s gets %#x", topic, got)
			}
		}
		if got := d.publish(packet.Packet{Topic: "t", QoS: 1, Properties: packet.Properties{{ID: packet.ContentType, Text: strings.Repeat("x", 5000)}}}); got != packet.Unacceptable {
			l.t.Errorf("a long header gets %#x", got)
		}
		old := p.connect("old", v311)
		old.write(&packet.Packet{Type: packet.Publish, Topic: strings.Repeat("x", 256), QoS: 1, ID: 1})
		old.wantEnd(0)

		for want, change := range map[packet.Reason]option{
			packet.BadAuthMethod: func(p *packet.Packet) { p.Properties = packet.Properties{{ID: packet.AuthMethod, Text: "SCRAM"}} },
			packet.BadClientID:   func(p *packet.Packet) { p.Login.ClientID = strings.Repeat("x", transport.MaxClientID+1) },
			packet.BadTopic:      withWill("a/+"),
			packet.TooLarge:      withWill("t", packet.Property{ID: packet.ContentType, Text: strings.Repeat("x", maxWill)}),
			2:                    func(p *packet.Packet) { *p.Login = packet.Login{Version: packet.V311} },
		} {
			if got := try(l.t, p.socket(), "x", change).connack.Reason; got != want {
				l.t.Errorf("CONNECT gets %#x, want %#x", got, want)
			}
		}
	})
}

func TestSilentConnectionsEndAndLockNobodyOut(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		for range maxPendingLogins {
			p.socket()
		}
		slow := p.socket()
		p.connect("quick")
		for _, b := range packet.Append(nil, connectPacket("slow"), packet.V5) {
			_, _ = slow.Write([]byte{b})
			time.Sleep(time.Second)
		}
		if _, err := slow.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			l.t.Errorf("a slow CONNECT gets %v", err)
		}
		if s := p.status().MQTT; s.Refused["busy"] != 2 || s.Refused["slow-connect"] != maxPendingLogins-1 || s.Connections != 1 {
			l.t.Errorf("got %+v", s)
		}
	})
}

func writeFile(t *testing.T, path, text string) string {
	t.Helper()
	must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func passwordsOf(t *testing.T, users ...string) (text string) {
	t.Helper()
	for _, user := range users {
		var err error
		text, err = access.SetPassword(text, user, "secret")
		must(t, err)
	}
	return text
}

func TestPasswordsAndRulesHoldAndFollowTheirFiles(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		dir := l.t.TempDir()
		users := passwordsOf(l.t, "admin", "guest")
		cfg := Config{
			Passwords: writeFile(l.t, filepath.Join(dir, "passwords"), users),
			ACL:       writeFile(l.t, filepath.Join(dir, "acl"), "user admin\ntopic #\nuser guest\ntopic read public\n"),
		}
		p := l.add(node.Config{}, cfg)
		for want, options := range map[packet.Reason][]option{
			packet.BadPassword: {as("admin", "wrong")}, 4: {v311, as("nobody", "secret")},
			packet.NotAuthorized: nil, 5: {v311},
		} {
			if got := try(l.t, p.socket(), "x", options...).connack.Reason; got != want {
				l.t.Errorf("CONNECT gets %#x, want %#x", got, want)
			}
		}
		admin, guest, old := p.connect("a", as("admin", "secret")), p.connect("g", as("guest", "secret")), p.connect("o", v311, as("guest", "secret"))
		admin.retain("private", "hidden")
		guest.subscribe(1, "#")
		if got := guest.publish(packet.Packet{Topic: "public", QoS: 1}); got != packet.NotAuthorized {
			l.t.Errorf("a forbidden message gets %#x", got)
		}
		old.say("public", "dropped")
		p.connect("panel", as("guest", "secret"), withWill("public")).drop()
		admin.say("private", "hidden")
		admin.say("public", "shown")
		guest.want("shown")

		writeFile(l.t, cfg.ACL, "user admin\ntopic #\nrubbish\n")
		time.Sleep(time.Minute)
		admin.say("public", "still shown")
		guest.want("still shown")
		if w := p.status().Warnings; l.lines("line 3") != 1 || !slices.ContainsFunc(w, func(w node.Warning) bool { return w.Cause == "mqtt-file" }) {
			l.t.Errorf("the broken file is logged %d times, and the warnings are %v", l.lines("line 3"), w)
		}
		writeFile(l.t, cfg.ACL, "user admin\ntopic #\n")
		time.Sleep(5 * time.Second)
		admin.say("public", "no longer")
		guest.want()
		users, _ = access.RemoveUser(users, "guest")
		writeFile(l.t, cfg.Passwords, users)
		guest.wantEnd(packet.NotAuthorized)
		admin.say("public", "still in")
	})
}

func TestWithoutPasswordsAUserNameProvesNothing(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		p := l.add(node.Config{}, Config{ACL: writeFile(l.t, filepath.Join(l.t.TempDir(), "acl"), "user admin\ntopic #\n")})
		if got := p.connect("x", as("admin", "")).publish(packet.Packet{Topic: "t", QoS: 1}); got != packet.NotAuthorized {
			l.t.Errorf("got %#x", got)
		}
	})
}

func TestUnsafeAndIncompleteSettingsAreRefused(t *testing.T) {
	empty := writeFile(t, filepath.Join(t.TempDir(), "empty"), "")
	at := func(addr string) []string { return []string{"127.0.0.1:1883", addr} }
	for _, test := range []struct {
		cfg   Config
		keyed bool
		field string // empty if it is accepted
	}{
		{Config{Listen: at("ws://[::1]:1")}, false, ""},
		{Config{Listen: at(":1883")}, false, "Listen"},
		{Config{Listen: at("ws://example.org:1"), ACL: empty}, false, "Listen"},
		{Config{Listen: at("localhost:1")}, true, "Listen"},
		{Config{Listen: at(":1883"), Anonymous: true}, true, ""},
		{Config{Listen: at(":1883"), Passwords: empty}, true, ""},
		{Config{Listen: at("1883")}, false, "Listen"},
		{Config{Listen: at("http://localhost:1")}, false, "Listen"},
		{Config{Passwords: empty}, false, "Listen"},
		{Config{Listen: at("localhost:1"), Passwords: empty + "-missing"}, false, "Passwords"},
		{Config{Listen: at("tls://localhost:1")}, false, "Cert"},
		{Config{Listen: at("wss://localhost:1"), Cert: empty}, false, "Key"},
		{Config{Listen: at("tls://localhost:1"), Cert: empty, Key: empty}, false, "Cert"},
		{Config{Listen: at("localhost:1"), Cert: empty, Key: empty}, false, "Listen"},
	} {
		err := test.cfg.Check(test.keyed)
		bad, isConfig := errors.AsType[*node.ConfigError](err)
		if (err == nil) != (test.field == "") || err != nil && (!isConfig || bad.Field != test.field) {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}

func TestAFullServerRefusesNewClientsAndTakesReturningOnes(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		p.connect("returning")
		for range maxClients - 1 {
			conn := p.socket()
			_, _ = conn.Write(packet.Append(nil, connectPacket(""), packet.V5))
			_, _ = conn.Read(make([]byte, 100)) // CONNACK
		}
		if got := try(l.t, p.socket(), "new").connack.Reason; got != packet.QuotaExceeded {
			l.t.Errorf("a further client gets %#x", got)
		}
		p.connect("returning")
		if s := p.status().MQTT; s.Connections != maxClients || len(s.Clients) != listedClients {
			l.t.Errorf("the status lists %d of %d clients", len(s.Clients), s.Connections)
		}
	})
}
