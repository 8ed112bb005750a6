package docker

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/moby/moby/client"
)

// NewClient returns a client for the Docker daemon that the docker command would use. That is the daemon in
// DOCKER_HOST, or else the daemon of the current Docker context. Docker Desktop, Colima and rootless Docker are usually
// reachable only through a context.
func NewClient() (*client.Client, error) {
	dir := configDir()
	name, err := currentContext(dir)
	if err != nil {
		return nil, err
	}
	if name == "" {
		return client.New(client.FromEnv)
	}
	options, err := contextOptions(dir, name)
	if err != nil {
		return nil, fmt.Errorf("the Docker context %q: %w", name, err)
	}
	return client.New(append(options, client.WithAPIVersionFromEnv())...)
}

// configDir returns the configuration folder of the docker command. It returns "" for a user without a home directory.
func configDir() string {
	if dir := os.Getenv("DOCKER_CONFIG"); dir != "" {
		return dir
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return ""
	}
	return filepath.Join(home, ".docker")
}

// currentContext returns the name of the current Docker context, or "" for the default context.
func currentContext(dir string) (string, error) {
	if os.Getenv(client.EnvOverrideHost) != "" {
		return "", nil
	}
	config := struct{ CurrentContext string }{os.Getenv("DOCKER_CONTEXT")}
	if config.CurrentContext == "" && dir != "" {
		err := readJSON(filepath.Join(dir, "config.json"), &config)
		// Ignore an unreadable file. It belongs to another user, as happens after `su` or `docker run --user`.
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
			return "", err
		}
	}
	if config.CurrentContext == "default" {
		return "", nil
	}
	return config.CurrentContext, nil
}

// contextOptions returns the client options for the engine of a Docker context. Docker stores a context's files in folders
// that are named after the SHA-256 hash of its name.
func contextOptions(dir, name string) ([]client.Opt, error) {
	sum := sha256.Sum256([]byte(name))
	hash := hex.EncodeToString(sum[:])
	var meta struct {
		Endpoints struct{ Docker struct{ Host string } }
	}
	err := readJSON(filepath.Join(dir, "contexts", "meta", hash, "meta.json"), &meta)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errors.New("it does not exist; `docker context ls` lists those that do")
	}
	if err != nil {
		return nil, err
	}
	host := meta.Endpoints.Docker.Host
	if host == "" || strings.HasPrefix(host, "ssh://") {
		return nil, fmt.Errorf("the lab needs a socket or a TCP address, and its engine is at %q", host)
	}
	pem := func(file string) string {
		path := filepath.Join(dir, "contexts", "tls", hash, "docker", file)
		if _, err := os.Stat(path); err != nil {
			return ""
		}
		return path
	}
	var options []client.Opt
	if ca, cert := pem("ca.pem"), pem("cert.pem"); ca != "" || cert != "" {
		options = append(options, client.WithTLSClientConfig(ca, cert, pem("key.pem")))
	}
	return append(options, client.WithHost(host)), nil
}

func readJSON[T any](path string, into *T) error {
	data, err := os.ReadFile(path)
	if err != nil || len(data) == 0 {
		return err
	}
	if err := json.Unmarshal(data, into); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	return nil
}
