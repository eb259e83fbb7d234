package result

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
)

// minVerdictRuns is the number of runs that a verdict needs. With fewer, identical builds often get one by chance.
const minVerdictRuns = 4

// AB holds repeated, simultaneous runs of two builds.
type AB struct {
	Runs     []*Diff // the baseline (A) against the other build (B); at least one
	Controls []*Diff // the baseline against itself; may be empty
}

// WriteTable writes the ratio of each metric that is positive in all runs, including the amounts of work done. It uses geometric
// means, in which a constant advantage of the first server cancels out when the start order alternates.
func (ab *AB) WriteTable(out io.Writer, colour bool) error {
	first := ab.Runs[0]
	lines := [][]string{{"metric", "before", "after", "ratio", "range", "control", ""}}
	for _, c := range first.Changes {
		f := c.Figure()
		before, after, ratios := samples(ab.Runs, f.Name)
		if len(ratios) < len(ab.Runs) {
			continue
		}
		_, _, controls := samples(ab.Controls, f.Name)
		verdict := ""
		if f.Better != "" && len(ratios) >= minVerdictRuns {
			verdict = judgeRatios(f.Better, ratios, controls)
		}
		lines = append(lines, []string{
			f.Name, f.Unit.Format(geometricMean(before)), f.Unit.Format(geometricMean(after)),
			fmt.Sprintf("%.3f", geometricMean(ratios)), formatRange(ratios), formatRange(controls),
			paint(verdict, map[string]int{Better: green, Worse: red}[verdict], colour && verdict != ""),
		})
	}
	var text strings.Builder
	fmt.Fprintf(&text, "before: %s\nafter: %s\nworkload: %s\nruns: %d\n\n", first.NameA, first.NameB, first.A.Load, len(ab.Runs))
	align(&text, lines)
	fmt.Fprint(&text, "\nThe ratio is after/before. The control is the range of that ratio for two copies of the baseline.\n")
	if _, err := io.WriteString(out, text.String()); err != nil {
		return err
	}
	var warnings []string
	for _, d := range slices.Concat(ab.Runs, ab.Controls) {
		warnings = slices.Concat(warnings, d.A.Warnings, d.B.Warnings)
	}
	slices.Sort(warnings)
	return writeWarnings(out, slices.Compact(warnings), colour)
}

// samples returns a metric's values and their ratio, for each run in which both values are positive.
func samples(runs []*Diff, name string) (a, b, ratios []float64) {
	for _, d := range runs {
		for _, c := range d.Changes {
			if c.A != nil && c.B != nil && c.A.Name == name && c.A.Value > 0 && c.B.Value > 0 {
				a = append(a, c.A.Value)
				b = append(b, c.B.Value)
				ratios = append(ratios, c.B.Value/c.A.Value)
			}
		}
	}
	return a, b, ratios
}

// judgeRatios returns Better or Worse if all ratios differ from 1 in the same direction, and by more than any
// control does. Without controls, the noise is unknown, and it returns "".
func judgeRatios(better Direction, ratios, controls []float64) string {
	if len(controls) == 0 {
		return ""
	}
	noise := max(slices.Max(controls), 1/slices.Min(controls))
	lower := slices.Max(ratios) < 1/noise
	higher := slices.Min(ratios) > noise
	switch {
	case !lower && !higher:
		return ""
	case lower == (better == Lower):
		return Better
	}
	return Worse
}

func geometricMean(values []float64) float64 {
	sum := 0.0
	for _, v := range values {
		sum += math.Log(v / values[0]) // Scaling keeps the mean of equal values exact.
	}
	return values[0] * math.Exp(sum/float64(len(values)))
}

func formatRange(ratios []float64) string {
	if len(ratios) == 0 {
		return absent
	}
	return fmt.Sprintf("%.3f–%.3f", slices.Min(ratios), slices.Max(ratios))
}
