package integration_test

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"hearsay/lab/quantity"
	"hearsay/lab/watch"
)

// state returns what a page gets when it opens.
func (l labPage) state() (state watch.State, err error) {
	response, err := (&http.Client{Timeout: patience}).Get(l.url + "/api/stream")
	if err != nil {
		return state, err
	}
	defer func() { err = errors.Join(err, response.Body.Close()) }()
	for stream := bufio.NewReader(response.Body); ; {
		line, err := stream.ReadString('\n')
		if err != nil {
			return state, err
		}
		if data, ok := strings.CutPrefix(line, "data:"); ok {
			err = json.Unmarshal([]byte(data), &state)
			return state, err
		}
	}
}

// newsOf has the lines that the log owes to each peer of a step. NAMES is a list with that peer in it.
var newsOf = map[string][]string{
	"kill":       {"NAMES ended without a goodbye"},
	"stop":       {"NAMES left"},
	"start":      {"NAMES joined again", "healed with NAMES"},
	"restart":    {"NAMES left", "NAMES joined again", "healed with NAMES"},
	"pause":      {"NAMES stopped answering"},
	"unpause":    {"NAMES answered again", "healed with NAMES"},
	"disconnect": {"NAMES (went out of reach|lost the connection)"},
	"connect":    {"NAMES came back within reach", "healed with NAMES"},
	scaleDown:    {"NAMES left"},
}

func matchesFor(peer int, pattern, log string) bool {
	names := `(peer-\d, )*` + peerName(peer) + `(, peer-\d)*`
	return regexp.MustCompile("(?s)" + strings.ReplaceAll(pattern, "NAMES", names)).MatchString(log)
}

// checkRest wants the lines about a step in their order, and then the line about the whole mesh.
func (a *audit) checkRest(step dockerStep, news string) error {
	for _, peer := range step.peers {
		lines := newsOf[step.verb]
		switch {
		case !a.seen[peer] && step.verb == "kill":
			continue
		case !a.seen[peer] || step.verb == scaleUp:
			lines = []string{"NAMES (joined|answered again|came back)"}
		}
		if pattern := strings.Join(lines, ".*") + ".*meshed: "; !matchesFor(peer, pattern, news) {
			return fmt.Errorf("the log lacks %q for %s:\n%s", pattern, peerName(peer), news)
		}
	}
	if len(step.peers) == 0 && !strings.Contains(news, "meshed: ") {
		return fmt.Errorf("the log has only:\n%s", news)
	}
	return nil
}

// checkNews looks for false lines among those about a step. The mesh heals after each step.
func (a *audit) checkNews(step dockerStep, news string, all truth) error {
	for _, p := range all {
		for _, falsehood := range []string{"not healed", "NAMES joined.*healed without NAMES"} {
			if matchesFor(p.number, falsehood, news) {
				a.t.Fatalf("after %v, the log has %q:\n%s", step, falsehood, news)
			}
		}
		hit := slices.Contains(step.peers, p.number)
		restarted := hit && a.seen[p.number] && (step.verb == "start" || step.verb == "restart")
		fetched := p.status.Name + " has fetched " + quantity.Count(int(p.status.Messages.History), "message")
		if restarted && !strings.Contains(news, fetched) {
			return fmt.Errorf("the log lacks %q:\n%s", fetched, news)
		}
	}
	return nil
}

// checkFaults wants one result for each fault, which never changes, in the log, the page and the trace.
func (a *audit) checkFaults() error {
	state, err := a.lab.state()
	if err != nil {
		return err
	}
	log := a.labLog()
	for _, f := range state.Faults {
		if said, checked := a.said[f.Number]; checked && said != f.Text {
			a.t.Fatalf("the page said %q of %s, and now says %q", said, f.What, f.Text)
		}
		if !f.Traced {
			return fmt.Errorf("%s has no result yet: %s", f.What, f.Text)
		}
		a.said[f.Number] = f.Text
		trace, err := a.jaeger.trace(f.Trace)
		if err != nil {
			return err
		}
		if err := errors.Join(checkLogLine(f, log), checkFaultTrace(f, trace)); err != nil {
			return fmt.Errorf("the page says %q of %s, but %w", f.Text, f.What, err)
		}
	}
	return nil
}

var (
	subjectOfLine = regexp.MustCompile(` with(out)? peer-\d(, peer-\d)*`)
	timeOfResult  = regexp.MustCompile(`(?:healed|linked) in ([\d.]+) (m?s)`)
)

func checkLogLine(f watch.Fault, log string) error {
	for line := range strings.Lines(subjectOfLine.ReplaceAllString(log, "")) {
		if strings.Contains(line, f.Trace) && strings.Contains(strings.ToLower(line), f.Text+". trace: ") {
			return nil
		}
	}
	return fmt.Errorf("the log has no such line:\n%s", log)
}

// checkFaultTrace compares the sentence about a fault with the spans of its trace.
func checkFaultTrace(f watch.Fault, trace Trace) error {
	var root Span
	diallers := map[string]bool{}
	for _, s := range trace.Spans {
		switch {
		case s.parent() == "":
			root = s
		case s.tag("hearsay.outcome") == "linked":
			diallers[s.Service] = true
		case s.tag("hearsay.step") == "dial" && !strings.Contains(s.Name, s.tag("hearsay.reason")):
			return fmt.Errorf("%q lacks its reason", s.Name)
		}
	}
	if said := root.tag("hearsay.explanation"); said != f.Text {
		return fmt.Errorf("its trace says %q", said)
	}
	counted := strings.Contains(f.Text, quantity.Count(len(diallers), "peer")+" opened")
	if !counted && (len(diallers) > 0 || strings.Contains(f.Text, "new link")) {
		return fmt.Errorf("%d peers open a link in %v", len(diallers), trace)
	}
	if found := timeOfResult.FindStringSubmatch(f.Text); found != nil {
		said, err := time.ParseDuration(found[1] + found[2])
		lasts := time.Duration(root.Duration) * time.Microsecond
		if rounding := lasts/20 + time.Millisecond; err != nil || said > lasts+rounding {
			return fmt.Errorf("its trace lasts %v", lasts)
		}
	}
	return nil
}
