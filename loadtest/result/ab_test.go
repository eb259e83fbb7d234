package result

import "testing"

func TestAB_VerdictMustExceedControl(t *testing.T) {
	for _, c := range []struct {
		better           Direction
		ratios, controls []float64
		want             string
	}{
		{Lower, []float64{0.9, 0.95}, []float64{0.99, 1.02}, Better},
		{Higher, []float64{0.9, 0.95}, []float64{0.99, 1.02}, Worse},
		{Lower, []float64{1.1, 1.2}, []float64{0.99, 1.02}, Worse},
		{Lower, []float64{0.9, 0.95}, []float64{1.01, 1.08}, ""},
		{Lower, []float64{0.5, 1.1}, []float64{1}, ""},
		{Lower, []float64{0.5}, nil, ""},
	} {
		if got := judgeRatios(c.better, c.ratios, c.controls); got != c.want {
			t.Errorf("judgeRatios(%s, %v, %v) = %q, want %q", c.better, c.ratios, c.controls, got, c.want)
		}
	}
}
