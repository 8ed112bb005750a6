package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"hearsay/internal/core/doctor"
	"hearsay/peer/cli/internal/envfile"
)

// maxSettings bounds a settings file, so that a wrong path such as /dev/zero is an error.
const maxSettings = 1 << 20

// ownPeerFlags lists the flags which indicate that the user means their own peer. If one is set, the doctor ignores the
// service's settings.
var ownPeerFlags = []string{"name", "listen", "group", "interface", "http", "socket", "data", "resume"}

// settings describes the environment file that a command has read. Its variables are added to the environment, so
// OpenTelemetry and --exec commands see them too.
type settings struct {
	doctor.Settings
	names    []string // the names of all variables in the file
	added    []string // the variables that were not already in the environment
	mistakes []string // a warning for each misleading line in the service's file
}

// BeforeReset reads the settings file before the flags read their environment variables.
func (c *commands) BeforeReset(k *kong.Context) error {
	s := &c.settings
	c.Doctor.settings = s
	path, named := settingsPath(k)
	command := ""
	if selected := k.Selected(); selected != nil {
		command = selected.Name
	}
	switch {
	case path == "none" || named && path == "": // checkEmptyFlags refuses an empty one
	case named:
		if err := s.load(path); err != nil {
			return fmt.Errorf("--env-file: %w", err)
		}
	case command == "doctor":
		s.loadForDoctor(k)
	case command == "run" && os.Getenv("RUNTIME_DIRECTORY") == filepath.Dir(serviceSocket):
		// This process is the service. systemd has already read the file, but reports little about the lines that it skips.
		variables, mistakes, _ := readSettings(serviceSettings) // a unit need not have the file
		s.File = serviceSettings
		s.names = slices.Sorted(maps.Keys(variables))
		s.mistakes = mistakes
	}
	return nil
}

// settingsPath returns the value of --env-file or its variable.
func settingsPath(k *kong.Context) (path string, named bool) {
	path = os.Getenv("PEER_ENV_FILE")
	named = path != ""
	for _, step := range k.Path {
		if step.Flag != nil && step.Flag.Name == "env-file" {
			path, named = k.FlagValue(step.Flag).(string)
		}
	}
	if home, err := os.UserHomeDir(); err == nil && strings.HasPrefix(path, "~/") {
		path = filepath.Join(home, path[1:])
	}
	return path, named
}

// load adds the variables in a file to the environment. It does not override variables that are already set.
func (s *settings) load(path string) error {
	variables, mistakes, err := readSettings(path)
	if err != nil {
		return err
	}
	s.Service = isServiceSettings(path)
	if len(mistakes) > 0 && !s.Service { // the service runs with its mistakes, so commands must too
		return errors.New(strings.Join(mistakes, "; "))
	}
	s.File = path
	s.mistakes = mistakes
	s.names = slices.Sorted(maps.Keys(variables))
	for _, name := range s.names {
		// Skip an empty address, which would listen on all interfaces.
		if variables[name] != "" || name != "PEER_HTTP" && name != "PEER_METRICS" {
			s.add(name, variables[name])
		}
	}
	return nil
}

// loadForDoctor gives the doctor the settings of the service, if there is one and no other peer is meant.
func (s *settings) loadForDoctor(k *kong.Context) {
	if _, err := os.Stat(serviceSettings); errors.Is(err, fs.ErrNotExist) {
		return
	}
	for _, flag := range ownPeerFlags {
		typed := slices.ContainsFunc(k.Path, func(step *kong.Path) bool { return step.Flag != nil && step.Flag.Name == flag })
		if typed || os.Getenv(envOf(flag)) != "" {
			s.Settings = doctor.Settings{File: serviceSettings, OwnFlag: flag}
			return
		}
	}
	if err := s.load(serviceSettings); err != nil {
		s.Settings = doctor.Settings{File: serviceSettings, Err: err.Error()}
	}
}

func (s *settings) add(name, value string) {
	if _, set := os.LookupEnv(name); !set && os.Setenv(name, value) == nil {
		s.added = append(s.added, name)
	}
}

// unload removes the variables that load added to the environment.
func (s *settings) unload() {
	for _, name := range s.added {
		_ = os.Unsetenv(name) // it was set under that name
	}
}

// readSettings reads an environment file. It parses the service's file by systemd's rules.
func readSettings(path string) (variables map[string]string, mistakes []string, err error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = file.Close() }()
	raw, err := io.ReadAll(io.LimitReader(file, maxSettings+1))
	if err != nil {
		return nil, nil, err
	}
	if len(raw) > maxSettings {
		return nil, nil, fmt.Errorf("%s has more than %d bytes; name a file of NAME=VALUE lines", path, maxSettings)
	}
	text, err := io.ReadAll(decodeText(bytes.NewReader(raw)))
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", path, err)
	}
	dialect := envfile.Shell
	if isServiceSettings(path) {
		dialect = envfile.Systemd
	}
	variables, mistakes = envfile.Parse(string(text), dialect)
	if len(mistakes) > maxMistakes {
		mistakes = append(mistakes[:maxMistakes], fmt.Sprintf("%d more lines are wrong", len(mistakes)-maxMistakes))
	}
	for i := range mistakes {
		mistakes[i] = path + ": " + mistakes[i]
	}
	return variables, mistakes, nil
}

// maxMistakes is how many wrong lines of a file are named. The others are counted.
const maxMistakes = 5

func isServiceSettings(path string) bool {
	named, err := os.Stat(path)
	service, serviceErr := os.Stat(serviceSettings)
	return err == nil && serviceErr == nil && os.SameFile(named, service)
}

// warn prints warnings about likely mistakes in the settings. It skips the doctor, whose report includes them.
func (s *settings) warn(k *kong.Context, out *streams) {
	if k.Command() == "doctor" {
		return
	}
	for _, sentence := range slices.Concat(s.unusedVariables(k.Model), s.doubts(k)) {
		_, _ = fmt.Fprintf(out.err, "%s: %s\n", out.program, sentence)
	}
}
