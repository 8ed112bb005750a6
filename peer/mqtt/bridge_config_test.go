package mqtt

import (
	"errors"
	"fmt"
	"testing"

	"hearsay/peer/node"
)

func TestTooManyFiltersAreBlamedOnTheirDirection(t *testing.T) {
	var filters []string
	for i := range node.MaxFilters + 1 {
		filters = append(filters, fmt.Sprint("sales/", i))
	}
	for field, cfg := range map[string]BridgeConfig{
		"Out": {Out: filters, In: []string{"prices/#"}},
		"In":  {Out: []string{"prices/#"}, In: filters},
	} {
		cfg.Addrs = []string{"127.0.0.1:1883"}
		cfg.ID = "shop7"
		err := cfg.Check()
		if bad, ok := errors.AsType[*node.ConfigError](err); !ok || bad.Field != field {
			t.Errorf("too many filters in %s: got %v, want an error for that field", field, err)
		}
	}
}
