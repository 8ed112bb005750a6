package secrets

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"golang.org/x/term"

	"hearsay/internal/textfile"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/internal/format/access"
)

// maxPassword limits the length of a password. A longer one would not fit in an MQTT CONNECT packet with the other fields.
const maxPassword = 32 << 10

// PasswdCmd changes a password file of the MQTT server.
type PasswdCmd struct {
	File   string `arg:"" help:"The file. If it does not exist, it is created with mode 600." placeholder:"FILE"`
	User   string `arg:"" help:"The user name. The command prompts for the password, or reads it from the first line of standard input."`
	Delete bool   `name:"remove" aliases:"delete" env:"-" help:"Remove the user."`
}

func (c *PasswdCmd) Run(s *iostreams.Streams) error {
	if err := access.CheckUser(c.User); err != nil {
		return exit.UsageError{Err: err}
	}
	var password string
	var err error
	if !c.Delete {
		if password, err = readPassword(s); err != nil {
			return err
		}
	}
	saved, err := os.ReadFile(c.File)
	if err != nil && (c.Delete || !errors.Is(err, fs.ErrNotExist)) {
		return err
	}
	old, err := textfile.Decode(saved)
	if err != nil {
		return fmt.Errorf("%s is left as it is: %w", c.File, err)
	}
	text, found := access.RemoveUser(string(old), c.User)
	if c.Delete && !found {
		return fmt.Errorf("%s has no user %q", c.File, c.User)
	}
	// Refuse to edit a file that does not parse, unless it has a line for this user. That line may
	// be the broken one, and this command replaces or removes it. UTF-16 must always parse: a line
	// that was appended in another encoding would not survive the conversion to UTF-8.
	converted := !bytes.HasSuffix(saved, old)
	if _, err := access.ParsePasswords(string(old)); err != nil && (!found || converted) {
		return fmt.Errorf("%s is left as it is: %w", c.File, err)
	}
	if !c.Delete {
		if text, err = access.SetPassword(text, c.User, password); err != nil {
			return exit.UsageError{Err: err}
		}
	}
	return overwrite(c.File, text)
}

// overwrite writes in place, so that the file keeps its owner and mode, and a container that has it mounted sees the change.
func overwrite(path, text string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	if _, err = f.WriteString(text); err == nil {
		err = errors.Join(f.Truncate(int64(len(text))), f.Sync())
	}
	return errors.Join(err, f.Close())
}

func readPassword(s *iostreams.Streams) (string, error) {
	if f, ok := s.In.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		return askPassword(int(f.Fd()), s.Err)
	}
	line, err := bufio.NewReader(io.LimitReader(textfile.NewReader(s.In), maxPassword+1)).ReadString('\n')
	if len(line) > maxPassword {
		return "", exit.UsageError{Err: fmt.Errorf("the password has more than %d bytes", maxPassword)}
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return "", fmt.Errorf("read the password: %w", err)
	}
	if strings.ContainsRune(line, 0) {
		return "", exit.UsageError{Err: errors.New("the password has a NUL character, as UTF-16 has; give it in UTF-8")}
	}
	return strings.TrimRight(line, "\r\n"), nil
}

func askPassword(terminal int, prompts io.Writer) (string, error) {
	var typed [2]string
	for i, prompt := range []string{"Password: ", "Again: "} {
		_, _ = fmt.Fprint(prompts, prompt)
		line, err := term.ReadPassword(terminal)
		_, _ = fmt.Fprintln(prompts)
		if err != nil {
			return "", fmt.Errorf("read the password: %w", err)
		}
		typed[i] = string(line)
	}
	if typed[0] != typed[1] {
		return "", errors.New("the two passwords differ: try again")
	}
	return typed[0], nil
}
