package testengine

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"hearsay/internal/dockerhost"
)

// mockEngine answers the requests of Prepare.
type mockEngine struct {
	name      string
	hasReaper bool
	offline   bool // It has an image of .ci/offline/build.
	pullFails bool
	selinux   bool
	sessions  []string // It has a container and a network for each of these, whose IDs are the session's.

	mu      sync.Mutex
	changes []string // These are the requests that are neither GET nor HEAD.
}

var apiVersion = regexp.MustCompile(`^/v[0-9.]+`)

func (m *mockEngine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	path := apiVersion.ReplaceAllString(r.URL.Path, "")
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		m.mu.Lock()
		m.changes = append(m.changes, r.Method+" "+path)
		m.mu.Unlock()
	}
	type labelled struct {
		ID     string
		Labels map[string]string
	}
	answer := "{}"
	switch {
	case path == "/info" && m.selinux:
		answer = fmt.Sprintf(`{"Name": %q, "SecurityOptions": ["name=seccomp,profile=builtin", "name=selinux"]}`, m.name)
	case path == "/info":
		answer = fmt.Sprintf(`{"Name": %q}`, m.name)
	case path == "/images/json" && m.offline:
		answer = "[{}]"
	case path == "/images/json":
		answer = "[]"
	case path == "/images/create" && m.pullFails:
		answer = `{"errorDetail": {"message": "no route to the registry"}}`
	case strings.Contains(path, "ryuk") && !m.hasReaper:
		w.WriteHeader(http.StatusNotFound)
	case path == "/containers/json", path == "/networks":
		all := []labelled{}
		for _, session := range m.sessions {
			all = append(all, labelled{session, map[string]string{sessionLabel: session}})
		}
		text, _ := json.Marshal(all) // strings cannot fail
		answer = string(text)
	}
	w.Header().Set("Api-Version", "1.44")
	_, _ = w.Write([]byte(answer)) // the client reports a failure
}

// serve starts the engine on a socket, and gives the test a home and an environment that have no settings.
func (m *mockEngine) serve(t *testing.T) (endpoint string) {
	t.Helper()
	home, err := os.MkdirTemp("", "engine") // t.TempDir would be too long for a socket
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(home)) })
	for _, name := range []string{
		"DOCKER_HOST", "DOCKER_CONTEXT", "DOCKER_CONFIG", "DOCKER_CERT_PATH", "DOCKER_TLS_VERIFY", "NO_PROXY", "no_proxy",
		dockerhost.OverrideVariable, socketVariable, reaperVariable, sessionVariable,
	} {
		t.Setenv(name, "")
	}
	t.Setenv("HOME", home)
	t.Setenv("USERPROFILE", home)
	m.name, err = os.Hostname()
	require.NoError(t, err)
	path := filepath.Join(home, "engine.sock")
	listener, err := net.Listen("unix", path)
	require.NoError(t, err)
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: m}}
	server.Start()
	t.Cleanup(server.Close)
	t.Setenv("DOCKER_HOST", "unix://"+path)
	return "unix://" + path
}

func writeInHome(t *testing.T, name, text string) {
	t.Helper()
	path := filepath.Join(os.Getenv("HOME"), name)
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
}

func TestAnEngineOfAContextIsExportedForTestcontainers(t *testing.T) {
	endpoint := (&mockEngine{hasReaper: true}).serve(t)
	t.Setenv("DOCKER_HOST", "")
	writeInHome(t, ".docker/config.json", `{"currentContext": "vm"}`)
	writeInHome(t, fmt.Sprintf(".docker/contexts/meta/%x/meta.json", sha256.Sum256([]byte("vm"))),
		fmt.Sprintf(`{"Endpoints": {"docker": {"Host": %q}}}`, endpoint))
	e := Prepare()
	require.NoError(t, e.Err)
	require.Equal(t, endpoint, os.Getenv("DOCKER_HOST"))
	require.Equal(t, "127.0.0.1", os.Getenv(dockerhost.OverrideVariable))
	require.False(t, e.Remote)
	require.Equal(t, "/var/run/docker.sock", os.Getenv(socketVariable), "a forwarded socket cannot be mounted")
}

func TestTheEngineOfTestcontainersPropertiesComesFirst(t *testing.T) {
	endpoint := (&mockEngine{hasReaper: true}).serve(t)
	t.Setenv("DOCKER_HOST", endpoint+".absent")
	writeInHome(t, ".testcontainers.properties", "tc.host="+filepath.ToSlash(endpoint))
	e := Prepare()
	require.NoError(t, e.Err)
	require.Equal(t, strings.TrimPrefix(filepath.ToSlash(endpoint), "unix://"), e.Socket)
}

func TestARemoteHostIsKeptAndBypassesTheProxy(t *testing.T) {
	(&mockEngine{hasReaper: true}).serve(t)
	t.Setenv(dockerhost.OverrideVariable, "engine.example") // Prepare does not dial it.
	t.Setenv("no_proxy", "wiki.example")
	e := Prepare()
	require.NoError(t, e.Err)
	require.True(t, e.Remote)
	require.Equal(t, "engine.example", os.Getenv(dockerhost.OverrideVariable))
	for _, name := range []string{"NO_PROXY", "no_proxy"} {
		require.Equal(t, "wiki.example,localhost,127.0.0.1,engine.example", os.Getenv(name))
	}
}

func TestAMissingEngineDiffersFromAnUnusableOne(t *testing.T) {
	endpoint := (&mockEngine{}).serve(t)
	t.Setenv("DOCKER_HOST", endpoint+".absent")
	require.ErrorIs(t, Prepare().Err, ErrNoEngine)

	t.Setenv("DOCKER_HOST", "ssh://127.0.0.1:1")
	err := Prepare().Err
	require.ErrorContains(t, err, "needs a socket or a TCP address")
	require.NotErrorIs(t, err, ErrNoEngine)
}

func TestTheReaperIsOnUnlessItCannotWork(t *testing.T) {
	pulled := []string{"POST /images/create"}
	for name, test := range map[string]struct {
		engine         *mockEngine
		user, disabled string
		changes        []string
	}{
		"present":         {engine: &mockEngine{hasReaper: true, offline: true}},
		"pulled":          {engine: &mockEngine{}, changes: pulled},
		"pull fails":      {engine: &mockEngine{pullFails: true}, changes: pulled, disabled: "true"},
		"closed network":  {engine: &mockEngine{offline: true}, disabled: "true"},
		"SELinux":         {engine: &mockEngine{selinux: true}, disabled: "true"},
		"despite SELinux": {engine: &mockEngine{selinux: true}, user: "false", disabled: "false"},
		"user's choice":   {engine: &mockEngine{offline: true}, user: "false", disabled: "false"},
	} {
		t.Run(name, func(t *testing.T) {
			test.engine.serve(t)
			t.Setenv(reaperVariable, test.user)
			require.NoError(t, Prepare().Err)
			require.Equal(t, test.disabled, os.Getenv(reaperVariable))
			require.Equal(t, test.changes, test.engine.changes)
		})
	}
}

func TestOnlyTheLeftoversOfEndedRunsAreRemoved(t *testing.T) {
	ended := exec.Command(os.Args[0], "-test.run=^$")
	require.NoError(t, ended.Run())
	hostname, err := os.Hostname()
	require.NoError(t, err)
	pid := strconv.Itoa(ended.Process.Pid)
	leftover := sessionPrefix(hostname) + pid
	running := sessionPrefix(hostname) + strconv.Itoa(os.Getpid())
	engine := &mockEngine{hasReaper: true, sessions: []string{leftover, running, sessionPrefix("another") + pid, pid}}
	engine.serve(t)
	require.NoError(t, Prepare().Err)
	require.Equal(t, []string{"DELETE /containers/" + leftover, "DELETE /networks/" + leftover}, engine.changes)
	require.Equal(t, running, os.Getenv(sessionVariable))
}
