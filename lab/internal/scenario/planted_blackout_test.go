//go:build planted

package scenario

import (
	"testing"

	"hearsay/internal/core/planted"
)

func TestPlantedAcknowledgementBeforeTheSyncFailsTheShippedBlackout(t *testing.T) {
	sc, err := Load("../../scenarios/blackout.yaml")
	if err != nil {
		t.Fatal(err)
	}
	planted.Plant(planted.AckBeforeSync)
	defer planted.Plant(planted.None)
	wantFails(t, simulated(t, sc, 1), "steps", "which is not in its folder")
}
