// Package settings loads the environment file of --env-file or of the packaged service. It warns
// about variables and paths that are probably mistakes.
package settings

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
	"hearsay/internal/redact"
	"hearsay/internal/textfile"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/envfile"
	"hearsay/peer/cli/internal/iostreams"
)

// maxSettings bounds a settings file, so that a wrong path such as /dev/zero is an error.
const maxSettings = 1 << 20

// ownPeerFlags lists the flags which show that `doctor` should check a peer that the user runs by
// hand, and not the systemd service. If one of them is set, the doctor does not load the service's
// settings file.
var ownPeerFlags = []string{"name", "listen", "group", "interface", "http", "socket", "data", "resume"}

// Loaded describes the environment file that a command has read. Its variables are added to the environment, so
// OpenTelemetry and --exec commands see them too.
type Loaded struct {
	doctor.Settings
	names    []string // the names of all variables in the file
	added    []string // the variables that were not already in the environment
	mistakes []string // a warning for each misleading line in the service's file

	wholeGrammar func() *kong.Application // builds the grammar of all commands
}

// LoadFor reads the settings file that applies to a command line. The function wholeGrammar returns
// the grammar of all commands, since k may have only one.
func (s *Loaded) LoadFor(k *kong.Context, wholeGrammar func() *kong.Application) error {
	s.wholeGrammar = wholeGrammar
	path, named := settingsPath(k)
	command := ""
	if selected := k.Selected(); selected != nil {
		command = selected.Name
	}
	switch {
	case path == "none" || named && path == "": // load nothing; checkEmptyFlags later rejects an empty --env-file
	case named:
		if err := s.load(path); err != nil {
			return fmt.Errorf("--env-file: %w", redact.FileError(err))
		}
	case command == "doctor":
		s.loadForDoctor(k)
	case command == "run" && IsService():
		// This process is the systemd service, so systemd has already loaded the settings file.
		// Read it again only to warn about bad lines, which systemd skips with little explanation.
		variables, mistakes, _ := Read(ServiceFile) // the file is optional
		s.File = ServiceFile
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
func (s *Loaded) load(path string) error {
	variables, mistakes, err := Read(path)
	if err != nil {
		return err
	}
	s.Service = isServiceSettings(path)
	// Bad lines are an error, except in the service's file. systemd starts the service despite
	// them, so commands must work too.
	if len(mistakes) > 0 && !s.Service {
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

// loadForDoctor loads the systemd service's settings file, so that `doctor` checks the service's
// configuration. It does not if the file is missing, or if one of ownPeerFlags shows that the user
// means another peer.
func (s *Loaded) loadForDoctor(k *kong.Context) {
	if _, err := os.Stat(ServiceFile); errors.Is(err, fs.ErrNotExist) {
		return
	}
	for _, flag := range ownPeerFlags {
		typed := slices.ContainsFunc(k.Path, func(step *kong.Path) bool { return step.Flag != nil && step.Flag.Name == flag })
		if typed || os.Getenv(cmdflag.EnvOf(flag)) != "" {
			s.Settings = doctor.Settings{File: ServiceFile, OwnFlag: flag}
			return
		}
	}
	if err := s.load(ServiceFile); err != nil {
		s.Settings = doctor.Settings{File: ServiceFile, Err: err.Error()}
	}
}

func (s *Loaded) add(name, value string) {
	if _, set := os.LookupEnv(name); !set && os.Setenv(name, value) == nil {
		s.added = append(s.added, name)
	}
}

// Unload removes the variables that load added to the environment.
func (s *Loaded) Unload() {
	for _, name := range s.added {
		_ = os.Unsetenv(name) // the name is valid, because Setenv accepted it
	}
}

// Read reads an environment file. It parses the service's file by systemd's rules.
func Read(path string) (variables map[string]string, mistakes []string, err error) {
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
	text, err := textfile.Decode(raw)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", path, err)
	}
	if isServiceSettings(path) {
		variables, mistakes = envfile.Parse(string(raw), envfile.Systemd) // systemd decodes nothing
		if !bytes.Equal(text, raw) {
			mistakes = slices.Insert(mistakes, 0, markInServiceFile)
		}
	} else {
		variables, mistakes = envfile.Parse(string(text), envfile.Shell)
	}
	if len(mistakes) > maxMistakes {
		mistakes = append(mistakes[:maxMistakes], fmt.Sprintf("%d more lines are wrong", len(mistakes)-maxMistakes))
	}
	for i := range mistakes {
		mistakes[i] = path + ": " + mistakes[i]
	}
	return variables, mistakes, nil
}

const markInServiceFile = "begins with a byte order mark, so systemd ignores its first line, or all lines if it is UTF-16; " +
	"save it as UTF-8 without a mark"

// maxMistakes is how many wrong lines of a file are named. The others are counted.
const maxMistakes = 5

func isServiceSettings(path string) bool {
	named, err := os.Stat(path)
	service, serviceErr := os.Stat(ServiceFile)
	return err == nil && serviceErr == nil && os.SameFile(named, service)
}

// Warn prints warnings about likely mistakes in the settings. It skips the doctor, whose report includes them.
func (s *Loaded) Warn(k *kong.Context, out *iostreams.Streams) {
	if k.Command() == "doctor" {
		return
	}
	for _, sentence := range slices.Concat(s.UnusedVariables(k.Model), s.Doubts(k)) {
		_, _ = fmt.Fprintf(out.Err, "%s: %s\n", out.Program, sentence)
	}
}
