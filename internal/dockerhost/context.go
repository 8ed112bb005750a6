package dockerhost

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

// Context is the engine of a Docker context.
type Context struct {
	Endpoint string // This is the address of the engine's API.
	TLSDir   string // This folder has ca.pem, cert.pem and key.pem, as far as the context has them.
}

// CurrentContext returns the context that the docker command would use. It returns nil if DOCKER_HOST is set, or if the
// context is the default one.
func CurrentContext() (*Context, error) {
	dir := configDir()
	name, err := contextName(dir)
	if err != nil || name == "" {
		return nil, err
	}
	c, err := readContext(dir, name)
	if err != nil {
		return nil, fmt.Errorf("the Docker context %q: %w", name, err)
	}
	return c, nil
}

// TLSFile returns the path of one of the context's TLS files, or "" if the context does not have that file.
func (c *Context) TLSFile(name string) string {
	if path := filepath.Join(c.TLSDir, name); exists(path) {
		return path
	}
	return ""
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

// contextName returns the name of the current Docker context, or "" for the default context.
func contextName(dir string) (string, error) {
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

// readContext reads a context's files. Docker stores them in folders that are named after the SHA-256 hash of its name.
func readContext(dir, name string) (*Context, error) {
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
	return &Context{Endpoint: host, TLSDir: filepath.Join(dir, "contexts", "tls", hash, "docker")}, nil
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
