package consumer

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"
)

func TestAReadByTimeSaysWhenItMayLackMessages(t *testing.T) {
	const (
		end        = `{"end":true}` + "\n"
		endAlone   = `{"end":true,"incomplete":"alone","warning":"no neighbor"}` + "\n"
		expired    = `{"incomplete":"expired","warning":"too old"}` + "\n"
		endExpired = `{"end":true,"incomplete":"expired","warning":"too old"}` + "\n"
		missed     = `{"missed":3}` + "\n"
		alone      = `{"state":"alone"}` + "\n"
		unreached  = `{"end":true,"incomplete":"unreached","warning":"till is off"}` + "\n"
		disk       = `{"end":true,"incomplete":"disk","warning":"disk is full"}` + "\n"
		stopped    = `{"end":true,"stopped":["hall","till"]}` + "\n"
		vanished   = `{"end":true,"incomplete":"vanished","warning":"a viewer has gone"}` + "\n"
		gap        = `{"gap":true}` + "\n"
		caughtUp   = `{"state":"complete"}` + "\n"
	)
	a, b := message("a", "p1"), message("b", "p2")
	bounded := Config{Span: toEnd}
	strict := Config{Span: toEnd, RequireComplete: true}
	strictWithoutEnd := Config{Span: spanSince(time.Unix(1, 0)), RequireComplete: true}
	for name, test := range map[string]struct {
		cfg             Config
		feeds           []string
		printed         string
		logged, failure string // the log has the one once; empty is no warning, and no error
	}{
		"a whole read is silent":            {strict, []string{a + end}, "a ", "", ""},
		"a missing machine fails it":        {bounded, []string{a + unreached}, "a ", "", "till is off"},
		"also after an expiry":              {bounded, []string{expired + a + unreached}, "a ", "too old", "till is off"},
		"a stopped machine is only named":   {strict, []string{a + stopped}, "a ", `stopped="hall, till"`, ""},
		"a vanished viewer only warns":      {bounded, []string{a + vanished}, "a ", "a viewer has gone", ""},
		"a stalled disk fails it":           {bounded, []string{a + disk}, "a ", "", "disk is full"},
		"a counted loss fails it":           {bounded, []string{expired + missed + a + endExpired}, "a ", "missed=3", "--allow-incomplete"},
		"a gap only warns":                  {bounded, []string{gap + a + end}, "a ", "number is unknown", ""},
		"holes may be allowed":              {Config{Span: toEnd, AllowIncomplete: true}, []string{a + unreached}, "a ", "till is off", ""},
		"without an end, a loss warns":      {Config{Count: 1}, []string{missed + a}, "a ", "missed=3", ""},
		"a short one warns":                 {bounded, []string{alone + a + endAlone}, "a ", "no neighbor", ""},
		"it warns of one cause once":        {bounded, []string{expired + a + endExpired}, "a ", "too old", ""},
		"the switch fails it, at its end":   {strict, []string{expired + a + endExpired}, "a ", "", "too old"},
		"alone names the way out":           {strict, []string{a + endAlone}, "a ", "", "--allow-alone"},
		"alone may be allowed":              {Config{Span: toEnd, RequireComplete: true, AllowAlone: true}, []string{a + endAlone}, "a ", "", ""},
		"an expiry outlasts a reconnection": {strict, []string{expired + a, b + end}, "a b ", "trying again", "too old"},
		"so does a loss":                    {strict, []string{missed + a, b + end}, "a b ", "missed=3", "were lost"},
		"a count does not hide it":          {Config{Span: toEnd, RequireComplete: true, Count: 1}, []string{expired + a + b}, "a ", "", "too old"},
		"without an end, an expiry warns":   {Config{Count: 1}, []string{expired + a}, "a ", "too old", ""},
		"or fails at once":                  {strictWithoutEnd, []string{expired + a}, "", "", "too old"},
		"as a loss does":                    {strictWithoutEnd, []string{a + missed + b}, "a ", "missed=3", "were lost"},
		"a reader logs that it is alone":    {Config{Count: 1}, []string{alone + a}, "a ", "state=alone", ""},
		"and that its peer has caught up":   {Config{Count: 1}, []string{alone + caughtUp + a}, "a ", "has caught up", ""},
		"unless it expects to be alone":     {Config{Count: 1, AllowAlone: true}, []string{alone + a}, "a ", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			var log bytes.Buffer
			test.cfg.Log = slog.New(slog.NewTextHandler(&log, nil))
			printed, err := consume(t, &script{feeds: test.feeds}, test.cfg)
			if printed != test.printed || (err == nil) != (test.failure == "") || !strings.Contains(fmt.Sprint(err), test.failure) {
				t.Errorf("it has printed %q, and ends with %v", printed, err)
			}
			if test.logged == "" && strings.Contains(log.String(), "WARN") || test.logged != "" && strings.Count(log.String(), test.logged) != 1 {
				t.Errorf("the log has:\n%s", &log)
			}
		})
	}
}
