package turn

import (
	"strings"
	"testing"
)

// recorder notes its steps. Its Tend publishes so many times.
type recorder struct {
	steps     []string
	publishes int
}

func (r *recorder) note(step string) { r.steps = append(r.steps, step) }
func (r *recorder) Publish()         { r.note("publish") }
func (r *recorder) Perform()         { r.note("links") }
func (r *recorder) Save()            { r.note("disk") }
func (r *recorder) Deliver()         { r.note("readers") }
func (r *recorder) EndFlushes()      { r.note("flushes") }
func (r *recorder) Fetch()           { r.note("pages") }

func (r *recorder) Tend() bool {
	r.note("tend")
	r.publishes--
	return r.publishes >= 0
}

func TestWhatAServicePublishesIsPassedOnInTheSameTurn(t *testing.T) {
	r := &recorder{publishes: 1}
	End(r)
	want := strings.Repeat("publish links disk readers tend ", 2) + "flushes pages"
	if got := strings.Join(r.steps, " "); got != want {
		t.Errorf("the steps are %q, want %q", got, want)
	}
}
