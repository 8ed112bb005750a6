package node

import (
	"cmp"
	"fmt"
	"math"
)

const (
	// valueShare of a log's limit is the default of the values' limit.
	valueShare    = 4
	minValueBytes = MinRetainBytes / valueShare
	// memoryFactor times its limit is what a log in memory takes, with its garbage.
	memoryFactor = 2
)

// settleBytes leaves in RetainBytes64 what was asked for, or 0, and in RetainBytes what memory may hold.
func (c *Config) settleBytes() {
	c.RetainBytes64 = cmp.Or(c.RetainBytes64, int64(c.RetainBytes))
	c.RetainBytes = int(min(cmp.Or(c.RetainBytes64, DefaultRetainBytes), math.MaxInt))
	if c.Data != "" {
		c.RetainBytes = min(c.RetainBytes, DefaultRetainBytes)
	}
}

// valueLimits are how many bytes of values the node sets, and how many it holds at least. By default it can hold what a peer
// with a folder sets by default.
func (c *Config) valueLimits() (sets, holds int) {
	if c.ValueBytes != 0 {
		return c.ValueBytes, 0
	}
	sets = int(min(cmp.Or(c.RetainBytes64, DefaultRetainBytes)/valueShare, math.MaxInt/4))
	if c.Data != "" {
		sets = max(sets, DefaultValueBytesWithData)
	}
	return sets, 2 * DefaultValueBytesWithData
}

// memoryWarning is for a log in memory that would not fit there.
func (c *Config) memoryWarning(available func() int64) []Warning {
	if c.Data != "" || c.SendOnly || c.ShortLived {
		return nil
	}
	has := available()
	if int64(c.RetainBytes) <= has/memoryFactor {
		return nil
	}
	return []Warning{{
		Cause:  "memory-short",
		Text:   fmt.Sprintf("without a data folder a full log takes about %d MiB of memory, and this process may take %d MiB", c.RetainBytes>>20*memoryFactor, has>>20),
		Remedy: "give it a folder with --data, lower --retain-bytes, or allow more memory",
	}}
}
