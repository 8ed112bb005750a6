package integration_test

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/labtest"
)

// state returns what a page gets when it opens.
func (l labPage) state() (state labtest.State, err error) {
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

// newsOf has the lines that the log owes to each peer of a step. NAMES is a list with that peer in it,
// or a number of peers.
var newsOf = map[string][]string{
	"kill":       {"NAMES (died|was killed|were killed)"},
	"stop":       {"NAMES left"},
	"start":      {"NAMES joined\n", hasLinks},
	"restart":    {"NAMES left", "NAMES joined\n", hasLinks},
	"pause":      {"NAMES stopped answering"},
	"unpause":    {isBack, hasLinks},
	"disconnect": {"NAMES (went silent|was disconnected|were disconnected)"},
	"connect":    {isBack, hasLinks},
	scaleDown:    {"NAMES left"},
	scaleUp:      {"NAMES joined\n", hasLinks},
}

const (
	isBack   = "NAMES (is|are) back"
	hasLinks = `NAMES (has|have) \d+ link`
)

func matchesFor(peer int, pattern, log string) bool {
	names := `((peer-\d+, )*` + peerName(peer) + `(, peer-\d+)*|\d+ peers)`
	return regexp.MustCompile("(?s)" + strings.ReplaceAll(pattern, "NAMES", names)).MatchString(log)
}

// checkRest wants the lines about a step in their order, and then the line about the whole mesh.
func (a *audit) checkRest(step dockerStep, news string) error {
	for _, peer := range step.peers {
		lines := newsOf[step.verb]
		switch {
		case !a.seen[peer] && step.verb == "kill":
			continue
		case !a.seen[peer] && step.verb != scaleUp:
			lines = []string{"NAMES (joined|is back|are back)"}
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

// checkNews looks for false lines among those about a step. The mesh is whole after each step.
func (a *audit) checkNews(step dockerStep, news string, all truth) error {
	for _, p := range all {
		// Only Docker knows whether a container is new, so the lab must not speak of a restart.
		for _, falsehood := range []string{"not (healed|meshed)", "NAMES joined.*without NAMES", "healed with ", "restart"} {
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
	if err := checkCauses(&state); err != nil {
		return err
	}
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

// checkCauses wants no heal to be blamed on a fault if a later one took away a peer whose link it
// replaced.
func checkCauses(state *labtest.State) error {
	for _, h := range state.Heals {
		for _, f := range state.Faults {
			lostIt := slices.ContainsFunc(f.Peers, func(n int) bool { return slices.Contains(h.Lost, peerName(n)) })
			// The lab dates a silence up to a second early, and the neighbors notice after three.
			followed := h.At-h.Took > f.At+quantity.MS(time.Second)
			breaks := labtest.Aftermath{Kind: f.Kind}.Breaks()
			if h.Fault != 0 && h.Fault < f.Number && breaks && lostIt && followed {
				return fmt.Errorf("%+v is blamed on a fault before %q", h, f.Title)
			}
		}
	}
	return nil
}

// checkLogLine wants the fault's result in the line that has the address of its trace.
func checkLogLine(f labtest.FaultView, log string) error {
	result := regexp.MustCompile(`^(it|they) `).ReplaceAllString(f.Text, "")
	log = regexp.MustCompile(` without (peer-\d+(, peer-\d+)*|\d+ peers)`).ReplaceAllString(log, "")
	for line := range strings.Lines(log) {
		if strings.Contains(line, f.Trace) && strings.Contains(strings.ToLower(line), result+". trace: ") {
			return nil
		}
	}
	return fmt.Errorf("the log has no such line:\n%s", log)
}

// checkFaultTrace compares the title and the sentence of a fault with the spans of its trace.
func checkFaultTrace(f labtest.FaultView, trace Trace) error {
	var title, fault Span
	diallers := map[string]bool{}
	for _, s := range trace.Spans {
		switch {
		case s.parent() == "":
			title = s
		case s.Name == "fault "+string(f.Kind):
			fault = s
		case s.tag("hearsay.outcome") == "linked":
			diallers[s.Service] = true
		case s.tag("hearsay.step") == "dial" && !strings.Contains(s.Name, s.tag("hearsay.reason")):
			return fmt.Errorf("%q lacks its reason", s.Name)
		}
	}
	if said := fault.tag("hearsay.explanation"); said != f.Text || title.Name != f.Title {
		return fmt.Errorf("its trace says %q under the title %q", said, title.Name)
	}
	lasts := time.Duration(fault.Duration) * time.Microsecond
	return errors.Join(checkNewLinks(f, len(diallers)), checkTime(f, lasts), checkBeginning(f, trace))
}

// checkNewLinks wants "healed" only where lost links were replaced, and the right count of dialers.
func checkNewLinks(f labtest.FaultView, diallers int) error {
	returned := !labtest.Aftermath{Kind: f.Kind}.Breaks() && len(f.Peers) > 0
	counted := strings.Contains(f.Text, quantity.Count(diallers, "peer")+" opened")
	switch {
	case strings.HasPrefix(f.Text, "healed") && (returned || diallers == 0):
		return errors.New("no lost link was replaced")
	case !returned && !counted && (diallers > 0 || strings.Contains(f.Text, "new link")):
		return fmt.Errorf("%d peers open a link in its trace", diallers)
	}
	return nil
}

func checkTime(f labtest.FaultView, lasts time.Duration) error {
	found := regexp.MustCompile(`(?:healed in|about|whole after) ([\d.]+) (m?s)`).FindStringSubmatch(f.Text)
	if found == nil {
		return nil
	}
	said, err := time.ParseDuration(found[1] + found[2])
	if rounding := lasts/20 + time.Millisecond; err != nil || said > lasts+rounding {
		return fmt.Errorf("its trace lasts %v", lasts)
	}
	return nil
}

// checkBeginning wants a kill to begin with its first effect, and not with the request to Docker.
func checkBeginning(f labtest.FaultView, trace Trace) error {
	var noticed []float64
	for _, s := range trace.Spans {
		if ms, err := strconv.ParseFloat(s.tag("hearsay.noticed_ms"), 64); err == nil {
			noticed = append(noticed, ms)
		}
	}
	if f.Kind == labtest.Kill && !f.Observed && len(noticed) > 0 && slices.Min(noticed) > 1 {
		return fmt.Errorf("%v ms pass before a neighbor notices", slices.Min(noticed))
	}
	return nil
}
