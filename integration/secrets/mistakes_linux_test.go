package secrets_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"hearsay/peer/node/nodetest"
)

// nobody is an address at which nothing listens in the test's network namespace.
const nobody = "127.0.0.1:9"

var (
	// wrongKeys and wrongPasswords are typed in place of the path of their file.
	wrongKeys      = []string{meshKey, `"` + meshKey + `"`, " " + meshKey, keyDigits, "# ours\n" + meshKey}
	wrongPasswords = []string{password, `"` + password + `"`, "shop:" + password, "a/" + password + " # ours"}
	// wrongURLs have a secret in each place where services take one.
	wrongURLs = []string{
		"tls://ann:" + token + "@" + nobody, "ann:" + token + "@" + nobody, "https://ann:" + token + "%/@" + nobody,
		"https://" + token + "@" + nobody, "htps://" + nobody + "/?token=" + token,
	}
	wrongHeaders = []string{`"x-api-key=` + token + `"`, "x-api-key: " + token, token, "Authorization: Basic " + token + "==", "key=%" + token}
)

// A mistake is a setting of a peer, with values that make the peer refuse to start.
type mistake struct {
	variable string
	values   []string
	beside   []string // other variables that the setting needs
	file     bool     // the values are the content of a file, and the variable has its path
}

func peerMistakes() []mistake {
	mqtt := []string{"PEER_MQTT=tls://127.0.0.1:0", "PEER_MQTT_CERT=hq.pem", "PEER_MQTT_KEY=hq.key"}
	bridge := []string{"PEER_BRIDGE=tls://" + nobody, "PEER_BRIDGE_OUT=#", "PEER_BRIDGE_USER=shop", "PEER_BRIDGE_CERT=hq.pem", "PEER_BRIDGE_KEY=hq.key"}
	pems := []string{privateKey, strings.ReplaceAll(privateKey, "\n", `\n`), strings.Split(privateKey, "\n")[1]}
	list := []mistake{
		{variable: "PEER_KEY_FILE", values: wrongKeys},
		{variable: "PEER_KEY_FILE", file: true, values: []string{`"` + meshKey + `"`, keyDigits, meshKey + "x", meshKey + meshKey, "KEY=" + meshKey}},
		{variable: "PEER_REQUIRE_KEY", values: []string{meshKey, keyDigits}},
		{variable: "PEER_NAME", values: []string{meshKey}},
		{variable: "PEER_ENV_FILE", values: []string{"PEER_BRIDGE_PASSWORD=" + password}},
		{variable: "PEER_ENV_FILE", file: true, values: []string{meshKey, password, privateKey, `A="` + password, "A: " + password}},
		{variable: "PEER_MQTT_PASSWORDS", beside: mqtt, values: wrongPasswords},
		{variable: "PEER_MQTT_PASSWORDS", beside: mqtt, file: true, values: []string{password, "shop:" + password, "shop " + password}},
		{variable: "PEER_MQTT_ACL", beside: mqtt, file: true, values: []string{"shop:" + password, meshKey}},
		{variable: "PEER_MQTT_KEY", beside: mqtt, values: pems},
		{variable: "PEER_MQTT_CERT", beside: mqtt, values: pems[:1]},
		{variable: "PEER_MQTT_CERT", beside: mqtt, file: true, values: pems[:1]},
		{variable: "PEER_BRIDGE_PASSWORD_FILE", beside: bridge, values: wrongPasswords},
		{variable: "PEER_BRIDGE_KEY", beside: bridge, values: pems},
		{variable: "PEER_BRIDGE_CERT", beside: bridge, values: pems[:1]},
		{variable: "PEER_BRIDGE_CA", beside: bridge, values: pems[:1]},
		{variable: "PEER_BRIDGE", beside: bridge, values: append([]string{"tls://ann:" + token + ",x@hq:1", "tls://hq/" + token, "tls://ann:" + token}, wrongURLs...)},
		{variable: "PEER_BRIDGE_NAME", beside: bridge, values: wrongURLs},
		{variable: "PEER_MQTT", values: wrongURLs},
		{variable: "PEER_JOIN", values: append([]string{meshKey}, wrongURLs...)},
	}
	for _, variable := range []string{"PEER_LISTEN", "PEER_ADVERTISE", "PEER_HTTP", "PEER_METRICS", "PEER_GROUP", "PEER_ALLOW_HOST"} {
		list = append(list, mistake{variable: variable, values: wrongURLs[:2]})
	}
	return list
}

// wrongCommands returns command lines that end with an error.
func wrongCommands() [][]string {
	lines := [][]string{
		{"peer", meshKey},
		{"peer", "--key", meshKey},
		{"peer", "--require-key", meshKey},
		{"peer", "--mqtt-key", privateKey},
		{"peer", "--bridge-password=" + password},
		{"peer", "--bridge-password-file", "-" + password},
		{"peer", "passwd", "passwords", "shop", password},
		{"peer", "passwd", "passwords", "shop:" + password},
		{"peer", "send", "--topic", "a", "--header", "Authorization: Bearer " + token, "text"},
		{"peer", "--header", "Authorization=" + token, "send", "text"},
		{"peer", "status", "--via", meshKey},
		{"peer", "status", "--via", nobody, "--key-file", keyDigits},
		{"lab", "send", "--topic", "a", "--header", "Authorization: Bearer " + token, "text"},
		{"lab", "up", "--peers", "1", "--set", "key-file=" + keyDigits},
		{"lab", "up", "--set", "bridge-password-file:" + password},
		{"lab", "up", "--engine", "compose", "--peers-at", nobody, "--key-file", " " + meshKey},
		{"lab", "up", "--engine", "compose", "--peers-at", wrongURLs[1]},
		{"lab", "up", "--otlp", wrongURLs[0]},
		{"lab", "up", "--jaeger", wrongURLs[1]},
		{"lab", "up", "--jaeger", nobody + "/" + token},
		{"lab", "up", "--faults-to", wrongURLs[2]},
	}
	for _, address := range append([]string{"http://" + nobody + "/" + token}, wrongURLs...) {
		lines = append(lines,
			[]string{"peer", "send", "--via", address, "text"},
			[]string{"peer", "ask", "--via", address, "--topic", "a"},
			[]string{"peer", "listen", "--via", address, "--wait", "--timeout", "300ms"},
		)
	}
	return lines
}

// exporterMistakes returns variables with which a peer and a lab start, and cannot export.
func exporterMistakes() (list [][]string) {
	for _, value := range wrongHeaders {
		list = append(list, []string{"OTEL_EXPORTER_OTLP_ENDPOINT=http://" + nobody, "OTEL_EXPORTER_OTLP_HEADERS=" + value})
	}
	for _, value := range append([]string{"http://" + nobody + "/" + token}, wrongURLs...) {
		list = append(list, []string{"OTEL_EXPORTER_OTLP_ENDPOINT=" + value, "PEER_TRACE_PAYLOADS=" + value + "x"})
	}
	return append(list,
		[]string{"OTEL_EXPORTER_OTLP_ENDPOINT=http://" + nobody, "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=" + wrongURLs[2]},
		[]string{"OTEL_EXPORTER_OTLP_ENDPOINT=https://" + nobody, "OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE=hq.pem", "OTEL_EXPORTER_OTLP_CLIENT_KEY=" + privateKey},
	)
}

// tryMistakes gives each mistyped setting to the programs that read it.
func tryMistakes(t *testing.T, programs string) {
	certificate, certificateKey := loopbackCertificate(t)
	subtests := map[string]func(*testing.T){}
	add := func(name string, env []string, try func(*machine, *search)) {
		subtests[fmt.Sprint(name, " ", len(subtests))] = func(t *testing.T) {
			m := newMachine(t, programs, slices.Concat([]string{"PEER_GROUP=none", "PEER_INTERFACE=lo", "PEER_LISTEN=" + nodetest.Addr(t)}, env)...)
			m.write("hq.pem", certificate)
			m.write("hq.key", certificateKey)
			try(m, newSearch(t))
		}
	}
	for _, wrong := range peerMistakes() {
		for _, value := range wrong.values {
			add(wrong.variable, wrong.beside, func(m *machine, s *search) { wrong.try(m, s, value) })
		}
	}
	for _, line := range wrongCommands() {
		add("command", nil, func(m *machine, s *search) {
			p := m.start("", line[0], line[1:]...).wait()
			require.False(m.t, p.cmd.ProcessState.Success())
			s.in(logs, "the error", p.text())
		})
	}
	for _, env := range exporterMistakes() {
		for _, protocol := range []string{"grpc", "http/protobuf"} {
			add("exporter", append(env, "OTEL_EXPORTER_OTLP_PROTOCOL="+protocol, "OTEL_EXPORTER_OTLP_TIMEOUT=200"), tryPeer)
		}
		add("the lab's exporter", env, tryLab)
	}
	add("a variable without effect", []string{"PEER_BRIDGE_PASSWORD=" + password}, tryPeer)
	add("variables in place of a key file", []string{"PEER_KEY=" + meshKey, "HEARSAY_KEY_FILE=" + meshKey}, func(m *machine, s *search) {
		p := m.start("", "peer", "--log-level", "debug").wait()
		require.Contains(m.t, p.text(), "PEER_KEY_FILE")
		s.in(logs, "the error", p.text())
		s.in(logs, "send", m.start("", "peer", "send", "text").wait().text())
		s.in(doctor, "the report", m.peer("doctor", "--json").text())
	})
	for _, proxy := range wrongURLs {
		add("proxy", []string{"HTTPS_PROXY=" + proxy, "PEER_BRIDGE=tls://hq.invalid:1", "PEER_BRIDGE_OUT=#", "PEER_BRIDGE_ID=shop"}, tryProxy)
	}
	add("engine", []string{"DOCKER_HOST=tcp://ann:" + token + "@" + nobody}, func(m *machine, s *search) {
		s.in(logs, "the lab", m.start("", "lab", "up", "--engine", "docker").wait().text())
	})
	together(t, subtests)
}

// try also checks that the error names the setting.
func (wrong mistake) try(m *machine, s *search, value string) {
	if wrong.file {
		m.write("file", value)
		value = "file"
	}
	m.env = append(m.env, wrong.variable+"="+value)
	flag := "--" + strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(wrong.variable, "PEER_"), "_", "-"))
	refusal := m.peer().text()
	require.Contains(m.t, refusal, flag)
	s.in(logs, "the error", refusal)
	s.in(doctor, "the report", m.peer("doctor", "--json").text())
}

// tryPeer runs a peer that starts despite its settings.
func tryPeer(m *machine, s *search) {
	p := m.start("", "peer", "--log-level", "debug").waitFor("msg=socket")
	s.in(logs, "send", m.peer("send", "text").text())
	inspect(m, s, p)
}

func tryProxy(m *machine, s *search) {
	inspect(m, s, m.start("", "peer", "--log-level", "debug").waitFor("the bridge is down"))
}

func inspect(m *machine, s *search, peer *process) {
	s.in(doctor, "the report", m.peer("doctor", "--json").text())
	s.in(reports, "status", m.peer("status").text())
	s.in(logs, "the log", peer.stop().text())
}

// tryLab runs a lab until it has tried to forward spans, unless it refuses to start.
func tryLab(m *machine, s *search) {
	_, port, _ := strings.Cut(nodetest.Addr(m.t), ":")
	p := m.start("", "lab", "up", "--peers", "2", "--port", port)
	p.waitOrEnd("the collector at")
	s.in(logs, "the lab", p.stop().text())
}
