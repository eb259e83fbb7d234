package slo

const (
	// The search stops within 1/precision of the highest rate, which is below run-to-run noise.
	precision = 20
	// tries is the number of failed runs needed to reject a rate. With only one, a brief stall could halve
	// the result.
	tries = 2
)

// Highest finds the highest rate in [1, most] for which holds returns true. It searches exponentially from
// first and then bisects. It returns the highest passing rate and the lowest failing rate, each 0 if there
// is none. An error from holds aborts the search.
func Highest(first, most int, holds func(rate int) (bool, error)) (held, missed int, err error) {
	for rate := first; ; {
		ok := false
		for try := 0; try < tries && !ok; try++ {
			if ok, err = holds(rate); err != nil {
				return 0, 0, err
			}
		}
		if ok {
			held = rate
		} else {
			missed = rate
		}
		switch {
		case held == most, missed != 0 && missed-held <= max(1, held/precision):
			return held, missed, nil
		case missed == 0:
			rate = min(2*held, most)
		case held == 0: // Descend quickly, since no rate may meet the objective.
			rate = max(1, missed/4)
		default:
			rate = (held + missed) / 2
		}
	}
}
