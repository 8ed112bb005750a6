//go:build unix

package compat_test

import "testing"

// runOrder checks a machine that fetches the messages of several runs of each sender. It must print each message once, and those
// of one run in order. The manual promises no order between the runs, because a later one may arrive first.
type runOrder struct {
	last  map[string]int64    // by run: the number of its last message
	early map[numbered]string // the runs of the messages that have overtaken an earlier run
}

type numbered struct {
	sender string
	number int64
}

func newRunOrder() *runOrder {
	return &runOrder{last: map[string]int64{}, early: map[numbered]string{}}
}

// note checks a message. The sender's messages 1 to whole were printed before, and note returns that number anew.
func (o *runOrder) note(t *testing.T, run, sender string, number, whole int64) int64 {
	t.Helper()
	if last, isKnown := o.last[run]; isKnown && number != last+1 {
		t.Fatalf("message %d of %s follows %d of the same run", number, sender, last)
	}
	if number <= whole || o.early[numbered{sender, number}] != "" {
		t.Fatalf("message %d of %s is printed again", number, sender)
	}
	o.last[run] = number
	o.early[numbered{sender, number}] = run
	for o.early[numbered{sender, whole + 1}] != "" {
		whole++
		delete(o.early, numbered{sender, whole})
	}
	return whole
}
