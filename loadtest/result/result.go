// Package result defines the output format of all loads: a flat list of named figures, and a record
// of the run's conditions.
//
// Tables, files, HTML reports, comparisons and objectives read only this format, so a new load
// needs no changes to them.
package result

import (
	"cmp"
	"math"
	"time"
)

// Format is the version of the JSON result format. It changes when a key is removed or redefined, but not
// when one is added.
const Format = 1

// A Result is one run of a load.
type Result struct {
	Format  int     `json:"format"`
	Load    string  `json:"load"` // such as "direct"
	Figures Figures `json:"figures,omitempty"`
	Record
}

// A Record holds the parts of a result other than its metrics: verdict, configuration and raw data.
type Record struct {
	Missed     string      `json:"missed,omitempty"`     // why a valid run did not pass
	Bottleneck string      `json:"bottleneck,omitempty"` // what ran out in a slow run or a capacity search
	Objectives []Objective `json:"objectives,omitempty"`

	Failed   string   `json:"failed,omitempty"`   // why the run is invalid; empty for a valid run
	Checked  []string `json:"checked,omitempty"`  // what the run verified
	Warnings []string `json:"warnings,omitempty"` // why the metrics may be misleading

	Began       time.Time `json:"began,omitzero"`
	Settings    []Setting `json:"settings,omitempty"`    // test parameters
	Environment []Setting `json:"environment,omitempty"` // versions, the machine and its limits

	Phases    []Phase   `json:"phases,omitempty"`
	Series    []Series  `json:"series,omitempty"`
	Latencies Latencies `json:"latencies,omitempty"`
}

// Passed reports whether the run was valid and met all its objectives.
func (r *Record) Passed() bool { return r.Failed == "" && r.Missed == "" }

// Verdict returns "PASSED" or "FAILED".
func (r *Record) Verdict() string { return verdictOf(r.Passed()) }

// Reason explains the verdict in one phrase.
func (r *Record) Reason() string {
	switch {
	case !r.Passed():
		return cmp.Or(r.Failed, r.Missed)
	case len(r.Objectives) == 0:
		return "no errors; no objectives were set (--slo)"
	}
	return "every objective was met"
}

// An Objective is the outcome of one term of --slo.
type Objective struct {
	Figure string `json:"figure"` // such as "p99"
	Target string `json:"target"` // such as "< 50 ms"
	Result string `json:"result"` // such as "62 ms", or "not measured"
	Passed bool   `json:"passed"`
}

// Verdict returns "PASSED" or "FAILED".
func (o Objective) Verdict() string { return verdictOf(o.Passed) }

func verdictOf(passed bool) string {
	if passed {
		return "PASSED"
	}
	return "FAILED"
}

// A Setting is a parameter or environment property, formatted for display. Its name is unique within its
// list.
type Setting struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// A Phase is a named interval, in seconds since the start of the run.
type Phase struct {
	Name string  `json:"name"`
	From float64 `json:"from"`
	To   float64 `json:"to"`
}

// Measuring is the name of the phase that the metrics cover. If a run has no such phase, they cover the
// whole run.
const Measuring = "measuring"

// A Series is a time series, usually with one point per second. Failed samples are omitted.
type Series struct {
	Name   string       `json:"name"` // unique in its result
	Unit   Unit         `json:"unit,omitempty"`
	Plot   string       `json:"plot"`   // chart title, shared by the series in one chart
	Label  string       `json:"label"`  // label in the chart's legend
	Points [][2]float64 `json:"points"` // [seconds since the start, value for the preceding interval]
}

// Add adds a point, unless its value is not finite.
func (s *Series) Add(second, value float64) {
	if finite(value) {
		s.Points = append(s.Points, [2]float64{math.Round(second*10) / 10, rounded(value)})
	}
}

// rounded rounds v to three decimals to keep result files small.
func rounded(v float64) float64 { return math.Round(v*1e3) / 1e3 }
