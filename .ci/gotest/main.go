// Gotest runs `go test` for the scripts in .ci, and keeps track of the tests that did not run.
//
//	gotest run RESULTS FLAG...     tests the packages that standard input lists, with a line for each as it ends
//	gotest skips RESULTS           counts the tests that lacked a privilege or a tool, or were left out as slow
//	gotest expect RESULTS          compares the reasons for all skips with the set on standard input
//
// RESULTS is a file, to which each pass appends a line of JSON for each test. If CI or SUDO is set and the user is not
// root, the tests that lacked a privilege are repeated through sudo.
package main

import (
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("test: ")
	if len(os.Args) < 3 {
		log.Fatal("name a command and a file for the results: `go doc ./.ci/gotest` lists the commands")
	}
	if err := execute(os.Args[1], os.Args[2], os.Args[3:]); err != nil {
		log.Fatal(err)
	}
}

func execute(command, resultsFile string, flags []string) error {
	if command == "skips" {
		results, err := load(resultsFile)
		fmt.Print(summary(results))
		return err
	}
	input, err := io.ReadAll(os.Stdin)
	if err != nil {
		return err
	}
	p := pass{flags: flags, packages: strings.Fields(string(input))}
	switch command {
	case "run":
		return p.runAndRepeat(resultsFile)
	case "expect":
		results, err := load(resultsFile)
		return errors.Join(err, compare(results, string(input)))
	}
	return fmt.Errorf("there is no command %q: name run, skips or expect", command)
}
