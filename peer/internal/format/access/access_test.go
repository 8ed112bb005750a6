package access

import (
	"strings"
	"testing"
)

// mosquittoFile was written by mosquitto_passwd 2.0.11.
const mosquittoFile = `anna:$7$101$qXI1uIr5dvYKqZ24$2W3CoZj1KRuNvZvw655mYQFWhLHdEyoZGw8CIGxticlPtfql+grosD/HVXOQseDPNN+EcJ8OYxNurpFZ50KI1A==
bob:$6$UbeM42FvtYPsyxGe$XItna+xHeXJUbskthW1C58j6q5bpd9UIkzBKlDC6FE9e1RsjT+0X3Cjnl7oTuAli46r9NbZVQR30TiIz/BJI+A==`

func TestMosquittosHashesAndOursAreChecked(t *testing.T) {
	text, err := SetPassword("# staff\n"+mosquittoFile, "carl", "first")
	if err == nil {
		text, err = SetPassword(text, "carl", "second")
	}
	if err != nil || !strings.HasPrefix(text, "# staff\n"+mosquittoFile+"\ncarl:$7$") {
		t.Fatalf("got %q, %v", text, err)
	}
	p, err := ParsePasswords(text)
	if err != nil {
		t.Fatal(err)
	}
	for login, want := range map[string]bool{
		"anna:secret": true, "bob:other one": true, "carl:second": true,
		"anna:other one": false, "bob:": false, "carl:first": false, "dora:second": false, ":": false,
	} {
		user, password, _ := strings.Cut(login, ":")
		if p.Check(user, password) != want {
			t.Errorf("%s: want %v", login, want)
		}
	}
}

func TestABrokenFileIsRefusedWithItsLine(t *testing.T) {
	for _, line := range []string{"carl", "carl:hunter2", "carl:$argon2id$v=19$m=1,t=2,p=1$c2FsdA$hunter2", "carl:$7$0$AA==$AA==", mosquittoFile} {
		_, err := ParsePasswords(mosquittoFile + "\n" + line)
		if err == nil || !strings.Contains(err.Error(), "line 3") || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v", line, err)
		}
	}
	for _, line := range []string{"user", "topics a", "topic look a", "topic read a/#/b", "pattern"} {
		if _, err := ParseACL("# rules\n\n" + line); err == nil || !strings.Contains(err.Error(), "line 3") {
			t.Errorf("%q: got %v", line, err)
		}
	}
	for _, user := range []string{"", "a:b", "#a", " a", "a\nb"} {
		if _, err := SetPassword("", user, "x"); err == nil {
			t.Errorf("%q is taken for a user", user)
		}
	}
}

func TestDenyWinsAndWhatIsNotListedIsDenied(t *testing.T) {
	acl, err := ParseACL("topic read public/#\nuser anna\ntopic deny till/secret\ntopic till/#\ntopic\twrite  front door\n" +
		"pattern write state/%u/%c\npattern read to/%c/#\n")
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		user, client, topic string
		want                Right
	}{
		{"", "c", "public/a", Read},
		{"anna", "c", "public/a", 0},
		{"anna", "c", "till/1", Read | Write},
		{"anna", "c", "till/secret", 0},
		{"anna", "c", "front door", Write},
		{"bob", "c", "state/bob/c", Write},
		{"bob", "%u", "state/bob/bob", 0},
		{"", "c", "state//c", 0},
		{"", "c", "to/c/x", Read},
		{"bob", "+", "to/c/x", 0},
		{"bob", "c/x", "to/c/x", Read},
	} {
		rules := acl.For(test.user, test.client)
		for _, right := range []Right{Read, Write} {
			if got := rules.Allow(right, test.topic); got != (test.want&right != 0) {
				t.Errorf("%+v: right %d is %v", test, right, got)
			}
		}
	}
}
