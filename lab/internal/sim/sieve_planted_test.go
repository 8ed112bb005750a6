//go:build planted

package sim

import (
	"testing"
	"time"

	"hearsay/internal/core/planted"
)

func TestPlantedSiftingOfWantedMessagesIsFound(t *testing.T) {
	planted.Plant(planted.SiftWanted)
	defer planted.Plant(planted.None)
	c := newCell(t, 1, 3)
	_, alarms := c.film()
	c.stream(c.vision, "alarm/window", 20, 1, alarmEvery)
	c.Run(10 * time.Second)
	c.streaming = false
	c.Run(10 * time.Second)
	if v := alarms.Skipped(); v == nil || v.Rule != "skipped" {
		t.Errorf("the judge says %v", v)
	}
}
