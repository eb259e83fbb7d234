package result

import (
	"math"
	"slices"
)

// A Figure is one number that a load has measured. Its name is unique in its result, and stays the same from version to version,
// because people write it into objectives and scripts.
type Figure struct {
	Name   string    `json:"name"`  // such as p99, lost or cpu_per_message
	Value  float64   `json:"value"` // in Unit; always finite
	Unit   Unit      `json:"unit,omitempty"`
	Better Direction `json:"better,omitempty"`

	Row      string  `json:"row"`                // the line of a table, which it shares with its neighbours
	Label    string  `json:"label,omitempty"`    // what tells it from these
	Goal     float64 `json:"goal,omitempty"`     // 0: it has none
	Fault    bool    `json:"fault,omitempty"`    // it counts something that must never happen
	Headline string  `json:"headline,omitempty"` // its title at the top of a page; empty for most
}

// A Direction says which of two values of a figure is the better one. It is empty if neither is.
type Direction string

// The directions.
const (
	Lower  Direction = "lower"
	Higher Direction = "higher"
)

// Cost returns a figure of which less is better.
func Cost(name, label string, value float64, unit Unit) Figure {
	return Figure{Name: name, Label: label, Value: value, Unit: unit, Better: Lower}
}

// CPU returns a figure of CPU time.
func CPU(name, label string, micros float64) Figure { return Cost(name, label, micros, Microseconds) }

// Ratio returns a figure that says how many times one cost is another.
func Ratio(name, label string, cost, other float64) Figure {
	return Cost(name, label, cost/other, Times)
}

// Gain returns a figure of which more is better.
func Gain(name, label string, value float64, unit Unit) Figure {
	return Figure{Name: name, Label: label, Value: value, Unit: unit, Better: Higher}
}

// Fact returns a figure that is neither good nor bad.
func Fact(name, label string, value float64, unit Unit) Figure {
	return Figure{Name: name, Label: label, Value: value, Unit: unit}
}

// Count returns a number of things that is neither good nor bad.
func Count[N int | int64 | uint64](name, label string, n N) Figure {
	return Fact(name, label, float64(n), Things)
}

// Faults returns a number of things that must never happen.
func Faults(name string, n uint64) Figure {
	return Figure{Name: name, Label: name, Value: float64(n), Better: Lower, Fault: true}
}

// Known returns a value that may not have been measured. Figures.Row leaves out a figure whose value was not.
func Known[N uint64 | float64](value *N) float64 {
	if value == nil {
		return math.NaN()
	}
	return float64(*value)
}

// WithGoal returns the figure with the value that it should reach.
func (f Figure) WithGoal(goal float64) Figure {
	f.Goal = goal
	return f
}

// AsHeadline returns the figure with a title, under which a page shows it before all others.
func (f Figure) AsHeadline(title string) Figure {
	f.Headline = title
	return f
}

// Title says what the figure is, where it stands alone.
func (f Figure) Title() string {
	if f.Label == "" {
		return f.Row
	}
	return f.Row + ": " + f.Label
}

// Text returns the value with its unit.
func (f Figure) Text() string { return f.Unit.Format(f.Value) }

// Figures are all figures of a run, in the order in which people read them.
type Figures []Figure

// Row adds figures that share a line. It leaves out those whose value is not finite: they were not measured, or divided by nothing.
func (all *Figures) Row(row string, figures ...Figure) {
	for _, f := range figures {
		if f.Row = row; finite(f.Value) {
			*all = append(*all, f)
		}
	}
}

// Find returns the figure with a name.
func (all Figures) Find(name string) (Figure, bool) {
	if i := slices.IndexFunc(all, func(f Figure) bool { return f.Name == name }); i >= 0 {
		return all[i], true
	}
	return Figure{}, false
}

// Rows returns the figures line by line.
func (all Figures) Rows() (rows []Figures) {
	for _, f := range all {
		i := slices.IndexFunc(rows, func(row Figures) bool { return row[0].Row == f.Row })
		if i < 0 {
			i, rows = len(rows), append(rows, nil)
		}
		rows[i] = append(rows[i], f)
	}
	return rows
}

func finite(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }
