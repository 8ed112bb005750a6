package hint

import (
	"strings"
	"testing"
)

func TestSharedSubscriptionNamesThePlainFilter(t *testing.T) {
	for filter, want := range map[string]string{
		"$share/tills/sales/#": `"sales/#"`, "$queue/sales/+": `"sales/+"`, "$share/g/é": `"\u00e9"`,
		"sales/#": "", "$SYS/#": "", "$share": "", "a/$share/g/b": "",
	} {
		if got := SharedSubscription(filter); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: %q, want %s in it", filter, got, want)
		}
	}
}

func TestTopicAsWordSparesSentences(t *testing.T) {
	for line, want := range map[string]bool{
		`sales/till1 {"a":1}`: true, "prices/milk 1.09": true, "sales/till1 -": true, "sales.till1 12": true, `sales {"a":1}`: true,
		"sales/till1": false, "hello world": false, "temp -18.5": false, "/var/log is full": false, "http://a/b is down": false,
		"1/2 done": false, "example.org is down": false,
	} {
		if got := TopicAsWord(strings.Fields(line)); (got != "") != want {
			t.Errorf("%s: %q", line, got)
		}
	}
}
