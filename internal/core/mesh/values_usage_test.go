package mesh_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/mqtt/wills"
	"hearsay/internal/core/read/group"
	"hearsay/internal/core/read/lag"
	"hearsay/internal/core/wire"
)

// These tests import packages that import values. In its folder, go test would compile them all a second time.

// fill sets values under a prefix until the table refuses one, and returns that error.
func fill(table *values.Table, prefix string, size int) error {
	for i := 1; ; i++ {
		head := &wire.Head{Topic: fmt.Sprint(prefix, i)}
		var err error
		if head.Version, err = table.NextVersion(0, time.Unix(1, 0), head, size); err != nil {
			return err
		}
		table.Offer(0, &values.Arrival{Head: head, Text: make([]byte, size), Seq: uint64(i)})
	}
}

func TestAFullTableNamesWhatFillsIt(t *testing.T) {
	for prefix, want := range map[string]string{
		"prices/":          "262144 bytes: raise --value-bytes on all peers, or delete values",
		sessions.Topics:    "persistent MQTT sessions take 99% of it: list abandoned sessions with `hearsay readers --kind mqtt",
		sessions.OldTopics: "copies of MQTT sessions from an earlier release take 99% of it",
		lag.Prefix:         "named readers take 99% of it: list abandoned readers with `hearsay readers --kind reader",
		group.Prefix:       "consumer groups take 99% of it: list abandoned groups with `hearsay readers --kind group",
		wills.Topics:       "MQTT wills take 99% of it: raise --value-bytes on all peers",
	} {
		table := values.NewTable(1 << 20)
		refusal := fill(table, prefix, 500).Error()
		if !strings.Contains(refusal, want) || strings.Contains(refusal, "delete values") != (prefix == "prices/") {
			t.Errorf("%s: the refusal is %q, want %q", prefix, refusal, want)
		}
		for i := range table.Stats().Count {
			table.Offer(0, &values.Arrival{Head: &wire.Head{Topic: fmt.Sprint(prefix, i+1), Version: 5000}})
		}
		if text, _ := table.DescribeUsage(); text != "the table of kept values is 0% full (the limit is 262144 bytes)" {
			t.Errorf("%s: after the deletions, %s", prefix, text)
		}
	}
}

func TestTheLimitOfTopicsAlsoRefusesNewSessions(t *testing.T) {
	table := values.NewTable(1 << 30)
	if table.CheckNewSession(values.MaxValues*9/10-1) != nil || table.CheckNewSession(values.MaxValues*9/10) == nil {
		t.Error("the last tenth does not begin at nine tenths of the topics")
	}
	const want = "the limit is 100000 topics, and persistent MQTT sessions take 100% of it"
	if err := fill(table, sessions.Topics, 1); !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "--value-bytes") {
		t.Errorf("the refusal is %q", err)
	}
}
