package plots

import (
	"testing"

	"gonum.org/v1/plot"
)

func TestAnOnlyPointIsNotOnAnAxis(t *testing.T) {
	for _, test := range []struct {
		axis  Axis
		value float64
	}{
		{Axis{}, 0}, {Axis{}, 7}, {Axis{Max: 1}, 0}, {Axis{Max: 1}, 1}, {Axis{Log: true}, 10}, {Axis{Log: true}, 0.01},
	} {
		to := plot.New().X
		to.Min = test.value
		to.Max = test.value
		test.axis.set(&to, extent{test.value, test.value})
		if at := to.Norm(test.value); at < 0.02 || at > 0.98 {
			t.Errorf("%+v: %v is at %.2f of an axis from %v to %v", test.axis, test.value, at, to.Min, to.Max)
		}
	}
}
