// Schedule runs one schedule of the fault search, given by its seed or its file. It fails if the run violates a rule. Unlike
// `lab sim check`, it does not shrink a failure, and it links and starts quickly.
package main

import (
	"log"
	"os"
	"strconv"

	"hearsay/lab/internal/sim/check"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("name a seed, or a schedule file")
	}
	schedule, err := load(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	if violation := schedule.Run(check.Options{}).Violation; violation != nil {
		log.Fatal(violation)
	}
}

func load(name string) (*check.Schedule, error) {
	if seed, err := strconv.ParseUint(name, 10, 64); err == nil {
		return check.Make(seed, 6, 12), nil
	}
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	return check.Parse(string(text))
}
