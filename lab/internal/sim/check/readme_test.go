package check

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// readmeSchedules returns the README's example, and its list of all kinds of lines.
func readmeSchedules(t *testing.T) (example, list string) {
	t.Helper()
	page, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?s)```text\n(peers .*?)```").FindAllStringSubmatch(string(page), -1)
	if len(blocks) != 2 {
		t.Fatalf("the README has %d schedules, want 2", len(blocks))
	}
	return blocks[0][1], blocks[1][1]
}

// accountOf plays a schedule that must pass.
func accountOf(t *testing.T, text string) string {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	a := NewAccount()
	if v := s.Run(Options{Account: a}).Violation; v != nil {
		t.Fatal(a.Around(v))
	}
	return a.All()
}

func TestTheExampleOfTheReadmeHasAcknowledgementsAtStake(t *testing.T) {
	example, _ := readmeSchedules(t)
	before, _, _ := strings.Cut(accountOf(t, example), "blackout")
	if !strings.Contains(before, "acknowledges 1 message") {
		t.Errorf("nothing is acknowledged before the blackout:\n%s", before)
	}
}

func TestEachLineOfTheReadmeCanBeRead(t *testing.T) {
	_, list := readmeSchedules(t)
	for _, apart := range []string{"work|deploy|batch", "keep|chat|hold|batch", "keep|chat|work|deploy"} {
		text := regexp.MustCompile(`(?m)^(\w+ )?(`+apart+`) .*$`).ReplaceAllString(list, "")
		if _, err := Parse(text); err != nil {
			t.Errorf("without %s: %v", apart, err)
		}
	}
}

func TestTheAccountTellsOfStepsThatComeToNothing(t *testing.T) {
	account := accountOf(t, `peers 2
		data 1
		0s start 1,2
		3s flip 2 count 1
		3s handover 1
		3s batch 1 count 3 every 0s copies 3
		90s end`)
	for _, want := range []string{"this step does nothing at peer-2", "has not handed over", "does not acknowledge 3 messages"} {
		if !strings.Contains(account, want) {
			t.Errorf("the account lacks %q:\n%s", want, account)
		}
	}
}
