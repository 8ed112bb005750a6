package protocol

import (
	"slices"
	"testing"
)

func TestValuesAreFoundInAnyBody(t *testing.T) {
	for body, want := range map[string][]int{
		`{"a":[{"b":7000002},7000001,7000002]}`:           {0, 1},
		`{"7000001":true,"id":"n0-7000003"}`:              {0, 2},
		`[7000001.0,7.000002e+06,7.000003E6]`:             {0, 1, 2},
		`[17000001,70000011,0.7000001,7000001.5,7000000]`: nil,
	} {
		if got := recognize([]byte(body)).Indexes; !slices.Equal(got, want) {
			t.Errorf("%s has %v, want %v", body, got, want)
		}
	}
}
