package cli

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

// This file detects common mistakes in the command given to --node, and suggests a fix.

// interpreters maps a source file's extension to the command that runs it.
var interpreters = map[string]string{".py": pythonCommand(), ".js": "node", ".mjs": "node", ".rb": "ruby", ".go": "go run"}

func pythonCommand() string {
	if runtime.GOOS == "windows" {
		return "python" // Python's Windows installer creates no python3 command.
	}
	return "python3"
}

// shellQuote quotes text as one shell argument. On Windows, only double quotes work in both cmd.exe and PowerShell.
func shellQuote(text string) string {
	if runtime.GOOS == "windows" {
		return `"` + strings.ReplaceAll(text, `"`, `""`) + `"`
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// checkProgram refuses a command that begins with a source file which the shell cannot run. The command is not blank.
func checkProgram(command string) error {
	program := strings.Fields(command)[0]
	interpreter := interpreters[filepath.Ext(program)]
	if info, err := os.Stat(program); interpreter != "" && err == nil && info.Mode().IsRegular() && !isScript(program) {
		return fmt.Errorf("--node: %s needs its interpreter: write --node %s", program, shellQuote(interpreter+" "+command))
	}
	if info, err := os.Stat(program); runtime.GOOS == "windows" && err == nil && info.Mode().IsRegular() && lacksExtension(program) {
		return fmt.Errorf("--node: Windows runs %s only if its name ends in .exe: rename it, or build it with -o %[1]s.exe", program)
	}
	return nil
}

// lacksExtension reports whether program has no file extension, and Windows finds no executable by adding one such as
// .exe.
func lacksExtension(program string) bool {
	path, _ := exec.LookPath(program) // empty if there is none
	return path == "" && filepath.Ext(program) == ""
}

// isScript reports whether the shell can find the program, and the program starts with #!.
func isScript(program string) bool {
	path, _ := exec.LookPath(program) // empty if there is none
	source, err := os.ReadFile(path)
	return err == nil && bytes.HasPrefix(source, []byte("#!"))
}

// unquotedNode returns a clearer error if the parser failed because the --node command was not quoted. Otherwise it returns
// nil.
func unquotedNode(err error, args []string) error {
	i := slices.IndexFunc(args, func(arg string) bool { return arg == "--node" || strings.HasPrefix(arg, "--node=") })
	if i < 0 {
		return nil
	}
	words := args[i+1:]
	if first, joined := strings.CutPrefix(args[i], "--node="); joined {
		words = append([]string{first}, words...)
	}
	if end := slices.IndexFunc(words, func(word string) bool { return strings.HasPrefix(word, "--") }); end >= 0 {
		words = words[:end]
	}
	blamed := func(word string) bool {
		return strings.HasPrefix(err.Error(), "unexpected argument "+word) || strings.HasPrefix(err.Error(), "unknown flag "+word) ||
			strings.HasSuffix(err.Error(), `, not "`+word+`"`) // the "run" in "go run" is also a lab command
	}
	if len(words) < 2 || !slices.ContainsFunc(words[1:], blamed) {
		return nil
	}
	command := strings.Join(words, " ")
	if strings.HasPrefix(command, "'") && strings.HasSuffix(command, "'") {
		command = strings.Trim(command, "'") // cmd.exe passes single quotes on
	}
	return fmt.Errorf("--node takes one argument, so put the command in quotes: --node %s", shellQuote(command))
}
