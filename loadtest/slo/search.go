package slo

const (
	// precision is how near a search comes to the highest rate: within a twentieth. Two runs at one rate differ by more.
	precision = 20
	// tries is how often a rate has to miss before a search believes it. One hiccup of the machine would halve the result.
	tries = 2
)

// Highest finds the highest rate from 1 to most at which something holds. It raises or lowers the first rate until the answer
// changes, and then halves the gap. held is 0 if no rate holds, and missed is 0 if even most does. An error ends the search.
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
		case held == 0: // It goes down faster, because the objective may be one that no rate meets.
			rate = max(1, missed/4)
		default:
			rate = (held + missed) / 2
		}
	}
}
