package plot

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"kith.example/loadtest/result"
)

// An Axis is a value range with labeled ticks.
type Axis struct {
	From, To float64
	Ticks    []Tick // ascending

	logarithmic bool
	unit        result.Unit
}

// A Tick is a labeled position on an axis.
type Tick struct {
	At    float64
	Label string
}

// maxTicks limits the ticks per axis, so that the labels fit on a phone screen.
const maxTicks = 7

// Time returns a time axis for a range given in seconds.
func Time(from, to float64) Axis {
	const longest = 1e9 // About 30 years; avoids losing float precision.
	a := Axis{From: min(max(from, 0), longest)}
	a.To = max(min(to, longest), a.From+1)
	step := 3600 * round((a.To-a.From)/3600/maxTicks)
	for _, s := range slices.Backward([]float64{1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600}) {
		if (a.To-a.From)/s <= maxTicks {
			step = s
		}
	}
	per := 1.0
	unit := "s"
	if step >= 3600 {
		per = 3600
		unit = "h"
	} else if step >= 60 {
		per = 60
		unit = "min"
	}
	for i := math.Ceil(a.From / step); i*step <= a.To; i++ {
		a.Ticks = append(a.Ticks, Tick{i * step, fmt.Sprintf("%g %s", i*step/per, unit)})
	}
	return a
}

// part maps v to its position on the axis, from 0 to 1.
func (a Axis) part(v float64) float64 {
	if a.To <= a.From {
		return 0
	}
	v = min(max(v, a.From), a.To)
	if a.logarithmic {
		return math.Log(v/a.From) / math.Log(a.To/a.From)
	}
	return (v - a.From) / (a.To - a.From)
}

const (
	// logarithmicAbove is the max/min ratio above which small values are indistinguishable from zero on a
	// linear scale.
	logarithmicAbove = 100
	// Values outside this range are clamped.
	minValue, maxValue = 1e-3, 1e15
)

// valueAxis returns an axis with round limits that covers all values. A linear axis starts at zero to
// avoid exaggerating differences.
func valueAxis(lines []Line, unit result.Unit, mayBeLogarithmic bool) Axis {
	least, most := maxValue, 0.0
	for _, l := range lines {
		for _, p := range l.Points {
			most = max(most, min(p[1], maxValue))
			if p[1] > 0 {
				least = min(least, max(p[1], minValue))
			}
		}
	}
	a := Axis{unit: unit}
	if mayBeLogarithmic && most > logarithmicAbove*least {
		for e := math.Floor(math.Log10(least)); a.To < most; e++ {
			a.To = min(math.Pow(10, e), round(most))
			a.Ticks = append(a.Ticks, Tick{a.To, label(a.To, string(unit))})
		}
		a.From = a.Ticks[0].At
		a.logarithmic = true
		return a
	}
	if most < minValue {
		most = 1
	}
	factor, name := unit.Scale(most)
	step := round(most / factor / 4.5)
	if unit == result.Things {
		step = math.Ceil(step)
	}
	for i := 0.0; a.To < most; i++ {
		a.To = i * step * factor
		a.Ticks = append(a.Ticks, Tick{a.To, label(i*step, name)})
	}
	a.Ticks[0].Label = "0"
	return a
}

// label formats a tick value without trailing zeros. It omits the unit for counts, rates and cores.
func label(v float64, unit string) string {
	number := fmt.Sprintf("%.4g", v)
	if v >= 1000 {
		number = result.Number(math.Round(v))
	}
	if u := result.Unit(unit); u == result.Things || u == result.PerSecond || u == result.Cores {
		return number
	}
	return number + " " + unit
}

// round rounds v up to 1, 2 or 5 times a power of ten.
func round(v float64) float64 {
	power := math.Pow(10, math.Floor(math.Log10(v)))
	for _, m := range []float64{1, 2, 5} {
		if m*power >= v {
			return m * power
		}
	}
	return 10 * power
}

func byValue(a, b [2]float64) int { return cmp.Compare(a[1], b[1]) }
