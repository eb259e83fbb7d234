// Package slo parses service level objectives, such as "p99<50ms,lost=0", and checks a load's
// figures against them.
package slo

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"kith.example/loadtest/exit"
	"kith.example/loadtest/result"
)

// An Objective is a list of thresholds that must all be met. The zero value always passes.
type Objective []Term

// A Term is a threshold on one metric, such as p99<50ms.
type Term struct {
	Figure string

	text     string
	relation string
	bound    float64 // in unit
	unit     string  // as written by the user
}

// A measure is a unit's dimension and its size relative to the smallest unit of that dimension.
type measure struct {
	of   result.Unit
	size float64
}

// units lists the units that a threshold may use.
var units = map[string]measure{
	"us": {result.Seconds, 1}, "µs": {result.Seconds, 1}, "ms": {result.Seconds, 1e3}, "s": {result.Seconds, 1e6}, "m": {result.Seconds, 60e6},
	"B": {result.Bytes, 1}, "KiB": {result.Bytes, 1 << 10}, "MiB": {result.Bytes, 1 << 20}, "GiB": {result.Bytes, 1 << 30},
	"B/s":   {result.BytesPerSecond, 1},
	"KiB/s": {result.BytesPerSecond, 1 << 10},
	"MiB/s": {result.BytesPerSecond, 1 << 20},
	"GiB/s": {result.BytesPerSecond, 1 << 30},
	"/s":    {result.PerSecond, 1}, "cores": {result.Cores, 1}, "%": {result.Percent, 1}, "x": {result.Times, 1}, "×": {result.Times, 1},
}

var term = regexp.MustCompile(`^([a-z][a-z0-9_.]*)\s*(<=|>=|<|>|=)\s*([0-9]+(?:\.[0-9]+)?)\s*(\S*)$`)

var percentile = regexp.MustCompile(`^p[0-9.]+$`)

// Parse parses comma-separated thresholds. Blank text yields an empty Objective. Errors carry the code
// exit.Usage.
func Parse(text string) (o Objective, _ error) {
	if strings.TrimSpace(text) == "" {
		return nil, nil
	}
	for part := range strings.SplitSeq(text, ",") {
		part = strings.TrimSpace(part)
		m := term.FindStringSubmatch(part)
		if m == nil {
			return nil, exit.Errorf(exit.Usage,
				"invalid threshold %q: expected a metric, one of < <= = >= >, and a number with a unit, as in p99<50ms,lost=0",
				part)
		}
		if _, known := units[m[4]]; !known && m[4] != "" {
			return nil, exit.Errorf(exit.Usage, "%q has an unknown unit: use one of %s", part, strings.Join(slices.Sorted(maps.Keys(units)), " "))
		}
		bound, err := strconv.ParseFloat(m[3], 64)
		if err != nil {
			return nil, exit.Errorf(exit.Usage, "the number in %.40q is too large", part)
		}
		if m[4] == "" && bound != 0 && percentile.MatchString(m[1]) { // Other metrics' units are only known after the run.
			return nil, exit.Errorf(exit.Usage, "%s needs a unit, as in %[1]sms", part)
		}
		o = append(o, Term{Figure: m[1], text: m[1] + m[2] + m[3] + m[4], relation: m[2], bound: bound, unit: m[4]})
	}
	return o, nil
}

// String formats o in the syntax that Parse accepts.
func (o Objective) String() string {
	var terms []string
	for _, t := range o {
		terms = append(terms, t.text)
	}
	return strings.Join(terms, ",")
}

// Check returns an error with the code exit.Missed if any threshold is not met. An unmeasured metric or a
// wrong unit yields exit.Usage instead.
func (o Objective) Check(all result.Figures) error {
	var missed []string
	for _, t := range o {
		f, found := all.Find(t.Figure)
		if !found {
			return exit.Errorf(exit.Usage, "the SLO refers to %s, which this run did not measure; available metrics: %s", t.Figure, names(all))
		}
		holds, err := t.holds(f)
		if err != nil {
			return err
		}
		if !holds {
			missed = append(missed, fmt.Sprintf("%s is %s, expected %s", f.Name, f.Text(), strings.TrimPrefix(t.text, f.Name)))
		}
	}
	if missed != nil {
		return exit.Errorf(exit.Missed, "SLO not met: %s", strings.Join(missed, "; "))
	}
	return nil
}

// Outcomes returns the target and the result of each term.
func (o Objective) Outcomes(all result.Figures) (outcomes []result.Objective) {
	for _, t := range o {
		target := t.relation + " " + strconv.FormatFloat(t.bound, 'f', -1, 64) + " " + t.unit
		outcome := result.Objective{Figure: t.Figure, Target: strings.TrimSpace(target), Result: "not measured"}
		if f, found := all.Find(t.Figure); found {
			outcome.Result = f.Text()
			outcome.Passed, _ = t.holds(f) // Check reports a wrong unit.
		}
		outcomes = append(outcomes, outcome)
	}
	return outcomes
}

func names(all result.Figures) string {
	var names []string
	for _, f := range all {
		names = append(names, f.Name)
	}
	return strings.Join(names, ", ")
}

func (t Term) holds(f result.Figure) (bool, error) {
	bound := t.bound
	own := units[string(f.Unit)]
	switch {
	case t.unit == "" && t.bound != 0 && own.of == result.Seconds: // A duration without a unit is ambiguous.
		return false, exit.Errorf(exit.Usage, "%s needs a unit, as in %s%s", t.text, t.text, f.Unit)
	case t.unit != "" && units[t.unit].of != own.of:
		return false, exit.Errorf(exit.Usage, "%s has the wrong unit: %s is %s", t.text, f.Name, f.Text())
	case t.unit != "":
		bound = bound * units[t.unit].size / own.size
	}
	if f.Value == bound {
		return strings.Contains(t.relation, "="), nil
	}
	return f.Value < bound && t.relation[0] == '<' || f.Value > bound && t.relation[0] == '>', nil
}
