package dockerhost_test

import (
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moby/moby/client"

	"hearsay/internal/dockerhost"
)

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// createContext writes the file of `docker context create`, and returns the context's folder for certificates.
func createContext(t *testing.T, dir, name, host string) string {
	t.Helper()
	hash := fmt.Sprintf("%x", sha256.Sum256([]byte(name)))
	meta := fmt.Sprintf(`{"Name":%q,"Metadata":{},"Endpoints":{"docker":{"Host":%q,"SkipTLSVerify":false}}}`, name, host)
	writeFile(t, filepath.Join(dir, "contexts", "meta", hash, "meta.json"), meta)
	return filepath.Join(dir, "contexts", "tls", hash, "docker")
}

func TestTheEngineIsThatOfTheDockerCommand(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("DOCKER_CONFIG", dir)
	createContext(t, dir, "desktop", "tcp://127.0.0.1:1")
	createContext(t, dir, "rootless", "tcp://127.0.0.1:2")
	createContext(t, dir, "remote", "ssh://admin@build.example")
	const usesDesktop = `{"auths":{},"currentContext":"desktop"}`
	for _, test := range []struct{ config, context, host, want string }{
		{`{}`, "", "", client.DefaultDockerHost},
		{usesDesktop, "", "", "tcp://127.0.0.1:1"},
		{usesDesktop, "rootless", "", "tcp://127.0.0.1:2"},
		{usesDesktop, "default", "", client.DefaultDockerHost},
		{usesDesktop, "", "tcp://127.0.0.1:3", "tcp://127.0.0.1:3"},
		{usesDesktop, "gone", "", `context "gone": it does not exist`},
		{usesDesktop, "remote", "", "needs a socket or a TCP address"},
		{`{"currentContext`, "", "", "config.json"},
	} {
		writeFile(t, filepath.Join(dir, "config.json"), test.config)
		t.Setenv("DOCKER_CONTEXT", test.context)
		t.Setenv("DOCKER_HOST", test.host)
		c, err := dockerhost.NewClient()
		got := fmt.Sprint(err)
		if err == nil {
			got = c.DaemonHost()
		}
		if !strings.Contains(got, test.want) {
			t.Errorf("%+v: got %s", test, got)
		}
	}
}

func TestAContextBringsItsCertificates(t *testing.T) {
	engine := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Api-Version", "1.50") }))
	defer engine.Close()
	dir := t.TempDir()
	certificates := createContext(t, dir, "secure", "tcp://"+engine.Listener.Addr().String())
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: engine.Certificate().Raw})
	writeFile(t, filepath.Join(certificates, "ca.pem"), string(ca))
	t.Setenv("DOCKER_CONFIG", dir)
	t.Setenv("DOCKER_CONTEXT", "secure")
	t.Setenv("DOCKER_HOST", "")
	c, err := dockerhost.NewClient()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	if answer, err := c.Ping(t.Context(), client.PingOptions{}); err != nil || answer.APIVersion != "1.50" {
		t.Errorf("the engine answers %+v, %v", answer, err)
	}
}
