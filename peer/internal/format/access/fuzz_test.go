package access

import (
	"encoding/base64"
	"maps"
	"strings"
	"testing"

	"hearsay/internal/core/wire"
)

// An ACL file means the same with the line ends of Windows. Another user's rules change nothing, and a denial always wins.
func FuzzParseACL(f *testing.F) {
	f.Add("# shop\ntopic read news/#\nuser ann\ntopic sales/+\ntopic deny sales/7\n", "ann", "till", "sales/1")
	f.Add("\ufeffpattern write %u/%c/#", "ann", "till", "ann/till/x")
	f.Add("topic read #", "", "+", "a")
	f.Add("topic deny \"a\"", "", "", "a")
	f.Fuzz(func(t *testing.T, text, user, client, topic string) {
		acl, err := ParseACL(text)
		if err != nil {
			wantLineNumber(t, err)
			return
		}
		rulesOf := func(text string) Rules {
			acl, err := ParseACL(text)
			if err != nil {
				t.Fatalf("%q is refused: %v", text, err)
			}
			return acl.For(user, client)
		}
		rules := acl.For(user, client)
		if !rules.Equal(rulesOf(strings.ReplaceAll(text, "\n", "\r\n"))) {
			t.Fatal("CRLF changes the rules")
		}
		if user != "other" && !rules.Equal(rulesOf(text+"\nuser other\ntopic #")) {
			t.Fatal("another user's rule changes the rules")
		}
		if CheckUser(user) != nil || wire.CheckTopic(topic) != nil || strings.HasPrefix(topic, "$") {
			return
		}
		if rulesOf(text+"\nuser "+user+"\ntopic deny #").Allow(Read|Write, topic) {
			t.Fatal("the topic is allowed in spite of a denial")
		}
	})
}

// No password file makes a login arbitrarily slow. Removing a user removes exactly that user.
func FuzzParsePasswords(f *testing.F) {
	sum := base64.StdEncoding.EncodeToString(make([]byte, 64))
	f.Add("# users\n ann :$7$101$c2FsdA==$" + sum + "\r\n\ufeffbob:$6$c2FsdA==$" + sum)
	f.Add("ann:$7$1000001$c2FsdA==$" + sum)
	f.Add("ann:secret")
	f.Fuzz(func(t *testing.T, text string) {
		p, err := ParsePasswords(text)
		if err != nil {
			wantLineNumber(t, err)
			return
		}
		for user, h := range p.users {
			if user == "" || h.iterations < 0 || h.iterations > maxIterations {
				t.Fatalf("the user %q is accepted, with %d iterations", user, h.iterations)
			}
			shorter, found := RemoveUser(text, user)
			rest, err := ParsePasswords(shorter)
			if err != nil || !found {
				t.Fatalf("removing %q leaves %q: %v", user, shorter, err)
			}
			want := maps.Clone(p.users)
			delete(want, user)
			if !maps.EqualFunc(rest.users, want, func(a, b hash) bool { return a.text == b.text }) {
				t.Fatalf("removing %q leaves %q", user, shorter)
			}
		}
	})
}

func wantLineNumber(t *testing.T, err error) {
	t.Helper()
	if !strings.HasPrefix(err.Error(), "line ") {
		t.Fatalf("the error names no line: %v", err)
	}
}
