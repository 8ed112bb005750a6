package access

import (
	"strings"
	"testing"
)

func TestFilesAreReadAsWindowsSavesThem(t *testing.T) {
	saved := func(text string) string { return byteOrderMark + strings.ReplaceAll(text, "\n", "\r\n") }
	joined := saved(strings.Replace(mosquittoFile, "\n", "\n# caf\xe9\n"+byteOrderMark, 1))
	p, err := ParsePasswords(joined)
	if err != nil || !p.Check("anna", "secret") || !p.Check("bob", "other one") {
		t.Errorf("a user is locked out (%v)", err)
	}
	if rest, found := RemoveUser(joined, "anna"); !found || strings.Contains(rest, "anna") || !strings.Contains(rest, "bob") {
		t.Errorf("the first user is not removed: %q", rest)
	}
	acl, err := ParseACL(saved("topic deny secret\ntopic #\n"))
	if err != nil {
		t.Fatal(err)
	}
	if rules := acl.For("", "c"); rules.Allow(Read, "secret") || !rules.Allow(Read, "public") {
		t.Error("the rules are misread")
	}
}

func TestAFileThatIsNotWhatItSeemsIsRefusedWithItsLine(t *testing.T) {
	for line, want := range map[string]string{
		"\xff\xfe#\x00":           "UTF-16",
		"# staff\rtopic deny a":   "carriage return",
		"user J\xfcrgen":          "not UTF-8",
		`topic deny "a/b"`:        "quotes",
		"pattern deny 'a/%u'":     "quotes",
		"topic deny „a b“":        "quotes",
		"topic deny\u00a0a":       "U+00A0",
		"topic \u00a0deny\u00a0a": "U+00A0",
		"topic deny \u00a0a":      "U+00A0",
		"topic deny a\u00a0":      "U+00A0",
		"topic deny a/\u200bb":    "U+200B",
		"topic deny":              "denies nothing",
		"topic deny a ; secret":   "comment",
		"topic read\ta/#":         "tab",
		"topic \ta/#":             "tab",
	} {
		if _, err := ParseACL("topic #\n" + line); err == nil || !strings.HasPrefix(err.Error(), "line 2") || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", line, err, want)
		}
	}
	for _, line := range []string{"topic denying/#", "topic deny\ta", "topic deny 5\"", "topic deny Anna's", "topic\tread\ta", "topic read \ta", `topic read "a"`} {
		if _, err := ParseACL(line); err != nil {
			t.Errorf("%q: %v", line, err)
		}
	}
	oneLine := strings.ReplaceAll(mosquittoFile, "\n", "\r")
	if _, err := ParsePasswords(oneLine); err == nil || !strings.Contains(err.Error(), "line 1 has a carriage return") {
		t.Errorf("got %v", err)
	}
	if _, found := RemoveUser(oneLine, "anna"); found {
		t.Error("all users are removed with the first")
	}
}

func TestQuotesAndCommentsAreNamedAsTheCause(t *testing.T) {
	for line, want := range map[string]string{
		`topic read "prices/#"`: "quotes", `topic "a b"`: "quotes", "topic read a # milk": "comment", "topic a/# # all": "comment", "topic deny a #x": "comment",
	} {
		if _, err := ParseACL("\n" + line); err == nil || !strings.HasPrefix(err.Error(), "line 2: its "+want) {
			t.Errorf("%q: got %v, want %q", line, err, want)
		}
	}
	for line, want := range map[string]string{
		`topic read "a"`: "quotes", "pattern 'a'": "quotes", `user "dash"`: "quotes", "user dash # the wall": "comment", "topic read a ; milk": "comment",
	} {
		acl, err := ParseACL("\n" + line)
		if err != nil || len(acl.Doubts) != 1 || acl.Doubts[0].Line != 2 || !strings.Contains(acl.Doubts[0].Text, want) || acl.For("", "c").Allow(Read, "a") {
			t.Errorf("%q: got %+v (%v), want %q", line, acl, err, want)
		}
	}
	if acl, err := ParseACL("topic #\ntopic read #\ntopic read a b/#\nuser Anna's"); err != nil || len(acl.Doubts) > 0 {
		t.Errorf("got %+v (%v)", acl, err)
	}
	p, err := ParsePasswords(strings.Replace(mosquittoFile, "anna", `"anna"`, 1))
	if err != nil || len(p.Doubts) != 1 || p.Check("anna", "secret") {
		t.Errorf("a name in quotes gives %+v (%v)", p, err)
	}
}

func TestAPatternBelowAUserIsDoubtedAndAppliesToAll(t *testing.T) {
	for text, line := range map[string]int{
		"user admin\npattern door/open":                         2,
		"pattern door/open\nuser admin\ntopic #":                0,
		"topic door/open\nuser admin\npattern a/%u\npattern %c": 0,
	} {
		acl, err := ParseACL(text)
		if err != nil || !acl.For("", "c").Allow(Write, "door/open") {
			t.Fatalf("%q does not let everyone write: %v", text, err)
		}
		if doubted := len(acl.Doubts) > 0; doubted != (line > 0) || doubted && acl.Doubts[0].Line != line {
			t.Errorf("%q has the doubts %v, want one of line %d", text, acl.Doubts, line)
		}
	}
}
