package api

import (
	"net/http"
	"testing"

	"hearsay/peer/node"
)

func TestAHiddenMessageReachesOnlyReadersThatAskForItsTopic(t *testing.T) {
	t.Parallel()
	_, s := serve(t)
	c := NewClient(s.Addr())
	unfiltered := subscribe(t, c, node.ListenOptions{})
	wildcard := subscribe(t, c, node.ListenOptions{Topics: []string{"#"}})
	asking := subscribe(t, c, node.ListenOptions{Topics: []string{"$a"}})
	if _, err := c.Post(patient(t), node.Post{Topic: "$a", Text: []byte("hidden"), Hidden: true}, ""); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Post(patient(t), node.Post{Topic: "b", Text: []byte("shown")}, ""); err != nil {
		t.Fatal(err)
	}
	got := [3]string{nextLine(t, unfiltered).Text, nextLine(t, wildcard).Text, nextLine(t, asking).Text}
	if want := [3]string{"shown", "shown", "hidden"}; got != want {
		t.Errorf("the readers first get %q, want %q", got, want)
	}
	for _, target := range []string{"/publish?hidden", "/publish?topic=a&hidden=maybe", "/messages?hidden=true"} {
		if code, body := do(t, "POST", s.URL()+target, "x"); code != http.StatusBadRequest {
			t.Errorf("%s: %d %s", target, code, body)
		}
	}
}
