// Package clitest runs the program for the tests of its commands, in the test's own process or as
// child processes. A child process is the test binary itself, so a package that runs the program
// must call [Main] from its TestMain.
package clitest

import (
	"bytes"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/progname"
	"hearsay/peer/cli/internal/settings"
	"hearsay/peer/telemetry"
)

// The test binary is also the program: with this variable it runs as `peer`.
const AsPeer = "HEARSAY_TEST_AS_PEER"

// EntryPoint is the type of cli.MainAs.
type EntryPoint func(name string, args []string, stdin io.Reader, stdout, stderr io.Writer) int

// mainAs is the program under test.
var mainAs EntryPoint

// Call runs the program in this process, as cli.Main does, and returns its exit code.
func Call(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	return mainAs(progname.Usual, args, stdin, stdout, stderr)
}

// Main is the body of a TestMain. It runs the tests, or the program if a test has started this process.
func Main(m *testing.M, program EntryPoint) {
	mainAs = program
	// A service on the developer's machine must not be a candidate for the commands of a test.
	settings.ServiceFile = "/nonexistent" + settings.ServiceFile
	settings.ServiceSocket = "/nonexistent" + settings.ServiceSocket
	if os.Getenv(AsPeer) != "" {
		os.Exit(Call(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
	}
	telemetry.Quiet(slog.New(slog.DiscardHandler)) // before any test uses gRPC, as in the program
	os.Exit(m.Run())
}

// CallAs runs the program in this process under a name, and returns both output streams as one.
func CallAs(name string, args ...string) (code int, output string) {
	var out bytes.Buffer
	code = mainAs(name, args, strings.NewReader(""), &out, &out)
	return code, out.String()
}

// Capture runs the program in this process.
func Capture(args ...string) (code int, out, complaint string) {
	var stdout, stderr bytes.Buffer
	code = Call(args, strings.NewReader(""), &stdout, &stderr)
	return code, stdout.String(), stderr.String()
}

// WithService makes this a machine without peers of the user's, on which the package is installed with this text as its settings.
func WithService(t *testing.T, text string) {
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	t.Setenv("TMPDIR", t.TempDir())
	usual, usualSocket := settings.ServiceFile, settings.ServiceSocket
	t.Cleanup(func() { settings.ServiceFile, settings.ServiceSocket = usual, usualSocket })
	settings.ServiceSocket = filepath.Join(t.TempDir(), api.SocketName)
	settings.ServiceFile = filepath.Join(t.TempDir(), "hearsay.env")
	if err := os.WriteFile(settings.ServiceFile, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func ListenForAPI(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l.Addr().String()
}
