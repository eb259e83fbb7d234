package result

import (
	"math"
	"slices"
)

// A Figure is one measured metric. Its name is unique within a result and stable across versions, because
// SLOs and scripts refer to it.
type Figure struct {
	Name   string    `json:"name"`  // such as p99, lost or cpu_per_message
	Value  float64   `json:"value"` // in Unit; always finite
	Unit   Unit      `json:"unit,omitempty"`
	Better Direction `json:"better,omitempty"`

	Row      string  `json:"row"`                // title of the table row, shared with related metrics
	Label    string  `json:"label,omitempty"`    // label within the row
	Goal     float64 `json:"goal,omitempty"`     // target value; 0 if none
	Fault    bool    `json:"fault,omitempty"`    // counts errors, so it should be zero
	Headline string  `json:"headline,omitempty"` // if set, the title of a tile in the HTML report
}

// A Direction indicates whether lower or higher values are better. It is empty for informational metrics.
type Direction string

// Values of Direction.
const (
	Lower  Direction = "lower"
	Higher Direction = "higher"
)

// Cost returns a metric for which lower is better.
func Cost(name, label string, value float64, unit Unit) Figure {
	return Figure{Name: name, Label: label, Value: value, Unit: unit, Better: Lower}
}

// CPU returns a CPU time metric in microseconds.
func CPU(name, label string, micros float64) Figure { return Cost(name, label, micros, Microseconds) }

// Ratio returns the metric cost/other, for which lower is better.
func Ratio(name, label string, cost, other float64) Figure {
	return Cost(name, label, cost/other, Times)
}

// Gain returns a metric for which higher is better.
func Gain(name, label string, value float64, unit Unit) Figure {
	return Figure{Name: name, Label: label, Value: value, Unit: unit, Better: Higher}
}

// Fact returns an informational metric.
func Fact(name, label string, value float64, unit Unit) Figure {
	return Figure{Name: name, Label: label, Value: value, Unit: unit}
}

// Count returns an informational count.
func Count[N int | int64 | uint64](name, label string, n N) Figure {
	return Fact(name, label, float64(n), Things)
}

// Faults returns an error count, which reports highlight if it is nonzero.
func Faults(name string, n uint64) Figure {
	return Figure{Name: name, Label: name, Value: float64(n), Better: Lower, Fault: true}
}

// Known returns *value, or NaN if value is nil. Figures.Row omits NaN metrics.
func Known[N uint64 | float64](value *N) float64 {
	if value == nil {
		return math.NaN()
	}
	return float64(*value)
}

// WithGoal returns a copy of f with a target value.
func (f Figure) WithGoal(goal float64) Figure {
	f.Goal = goal
	return f
}

// AsHeadline returns a copy of f that the HTML report shows as a tile with the given title.
func (f Figure) AsHeadline(title string) Figure {
	f.Headline = title
	return f
}

// Title returns the row and label combined, for display outside a table.
func (f Figure) Title() string {
	if f.Label == "" {
		return f.Row
	}
	return f.Row + ": " + f.Label
}

// Text returns the value with its unit.
func (f Figure) Text() string { return f.Unit.Format(f.Value) }

// Figures lists a run's metrics in display order.
type Figures []Figure

// Row appends metrics to a table row. It skips NaN and infinite values, which result from missing
// measurements or division by zero.
func (all *Figures) Row(row string, figures ...Figure) {
	for _, f := range figures {
		f.Row = row
		if finite(f.Value) {
			*all = append(*all, f)
		}
	}
}

// Find looks up a metric by name.
func (all Figures) Find(name string) (Figure, bool) {
	if i := slices.IndexFunc(all, func(f Figure) bool { return f.Name == name }); i >= 0 {
		return all[i], true
	}
	return Figure{}, false
}

// Rows groups the metrics by table row.
func (all Figures) Rows() (rows []Figures) {
	for _, f := range all {
		i := slices.IndexFunc(rows, func(row Figures) bool { return row[0].Row == f.Row })
		if i < 0 {
			i = len(rows)
			rows = append(rows, nil)
		}
		rows[i] = append(rows[i], f)
	}
	return rows
}

func finite(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }
