package result

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"unicode/utf8"
)

// NoisePercent is the largest change that is treated as noise. Identical runs on an idle machine differ by
// about this much.
const NoisePercent = 5

// A Diff compares run B against the baseline run A.
type Diff struct {
	A, B         *Result
	NameA, NameB string
	Changes      []Change     // one per metric in either run
	Settings     []Difference // settings that differ
	Environment  []Difference // environment values that differ
	Warnings     []string
}

// A Change pairs a metric's values from two runs. A or B is nil if that run lacks the metric.
type Change struct {
	A, B *Figure
}

// A Difference is a setting whose value differs between two runs.
type Difference struct{ Name, A, B string }

// absent is the placeholder for a missing value.
const absent = "–"

// Compare compares two runs. nameA and nameB are their display names.
func Compare(nameA string, a *Result, nameB string, b *Result) *Diff {
	d := &Diff{A: a, B: b, NameA: nameA, NameB: nameB, Settings: differences(a.Settings, b.Settings), Environment: differences(a.Environment, b.Environment)}
	for _, f := range a.Figures {
		d.Changes = append(d.Changes, Change{A: &f})
	}
	for _, f := range b.Figures {
		if i := slices.IndexFunc(a.Figures, func(g Figure) bool { return g.Name == f.Name && g.Unit == f.Unit }); i >= 0 {
			d.Changes[i].B = &f
		} else {
			d.Changes = append(d.Changes, Change{B: &f})
		}
	}
	if a.Load != b.Load {
		d.Warnings = append(d.Warnings, fmt.Sprintf(
			"A and B are different workloads (%s and %s), so metrics with the same name may not be comparable.",
			a.Load, b.Load))
	}
	for i, r := range []*Result{a, b} {
		if !r.Passed() {
			d.Warnings = append(d.Warnings, fmt.Sprintf("%c FAILED: %s.", "AB"[i], r.Reason()))
		}
	}
	for _, sentence := range a.Warnings {
		whose := "A: "
		if slices.Contains(b.Warnings, sentence) {
			whose = "A and B: "
		}
		d.Warnings = append(d.Warnings, whose+sentence)
	}
	for _, sentence := range b.Warnings {
		if !slices.Contains(a.Warnings, sentence) {
			d.Warnings = append(d.Warnings, "B: "+sentence)
		}
	}
	return d
}

func differences(a, b []Setting) (all []Difference) {
	for _, s := range a {
		all = append(all, Difference{s.Name, s.Value, absent})
	}
	for _, s := range b {
		if i := slices.IndexFunc(all, func(d Difference) bool { return d.Name == s.Name }); i >= 0 {
			all[i].B = s.Value
		} else {
			all = append(all, Difference{s.Name, absent, s.Value})
		}
	}
	return slices.DeleteFunc(all, func(d Difference) bool { return d.A == d.B })
}

// Figure returns A, or B if A is nil.
func (c Change) Figure() Figure {
	if c.A != nil {
		return *c.A
	}
	return *c.B
}

// Texts returns the formatted values of A and B.
func (c Change) Texts() [2]string {
	texts := [2]string{absent, absent}
	for i, f := range []*Figure{c.A, c.B} {
		if f != nil {
			texts[i] = f.Text()
		}
	}
	return texts
}

// Size formats the relative change from A to B. It returns "" if either is missing.
func (c Change) Size() string {
	if c.A == nil || c.B == nil {
		return ""
	}
	switch percent := c.percent(); {
	case c.A.Value == c.B.Value:
		return "0 %"
	case c.A.Value == 0:
		return "from 0"
	case percent >= 100 && c.A.Value > 0:
		return Times.Format(c.B.Value / c.A.Value)
	default:
		return fmt.Sprintf("%+.1f %%", percent)
	}
}

func (c Change) percent() float64 { return 100 * (c.B.Value - c.A.Value) / math.Abs(c.A.Value) }

// Values returned by Change.Verdict.
const (
	Better = "better"
	Worse  = "worse"
)

// Verdict returns Better or Worse for B, or "" if the metric has no direction or the change is within
// NoisePercent.
func (c Change) Verdict() string {
	switch {
	case c.A == nil || c.B == nil || c.A.Better != Lower && c.A.Better != Higher:
		return ""
	case c.A.Value == c.B.Value || !c.A.Fault && math.Abs(c.percent()) <= NoisePercent:
		return ""
	case (c.B.Value < c.A.Value) == (c.A.Better == Lower):
		return Better
	}
	return Worse
}

// Summary returns a sentence with the number of improved and regressed metrics.
func (d *Diff) Summary() string {
	counts := map[string]int{}
	for _, c := range d.Changes {
		counts[c.Verdict()]++
	}
	return fmt.Sprintf("B is better in %d and worse in %d of %d metrics. Changes of up to %d%% are treated as noise.",
		counts[Better], counts[Worse], len(d.Changes), NoisePercent)
}

// WriteTable writes the comparison as a text table.
func (d *Diff) WriteTable(out io.Writer, colour bool) error {
	var text strings.Builder
	fmt.Fprintf(&text, "A: %s (%s)\nB: %s (%s)\n\n", d.NameA, d.A.Load, d.NameB, d.B.Load)
	lines := [][]string{{"metric", "A", "B", "change", ""}}
	for _, c := range d.Changes {
		verdict := c.Verdict()
		if verdict != "" {
			verdict = paint(verdict, map[string]int{Better: green, Worse: red}[verdict], colour)
		}
		lines = append(lines, []string{c.Figure().Name, c.Texts()[0], c.Texts()[1], c.Size(), verdict})
	}
	align(&text, lines)
	fmt.Fprintf(&text, "\n%s\n", d.Summary())
	writeDifferences(&text, "The parameters differ:", "The parameters are the same.", d.Settings)
	writeDifferences(&text, "The environment differs:", "The environment is the same.", d.Environment)
	if _, err := io.WriteString(out, text.String()); err != nil {
		return err
	}
	return writeWarnings(out, d.Warnings, colour)
}

// align writes a table with left-aligned names and right-aligned numbers. tabwriter cannot mix alignments.
func align(text *strings.Builder, lines [][]string) {
	widths := make([]int, len(lines[0]))
	for _, cells := range lines {
		for i, cell := range cells {
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	for _, c := range lines {
		line := fmt.Sprintf("  %-*s", widths[0], c[0])
		last := len(c) - 1
		for i := 1; i < last; i++ {
			line += fmt.Sprintf("  %*s", widths[i], c[i])
		}
		line += "  " + c[last]
		fmt.Fprintln(text, strings.TrimRight(line, " "))
	}
}

func writeDifferences(text *strings.Builder, differ, same string, all []Difference) {
	if len(all) == 0 {
		differ = same
	}
	fmt.Fprintln(text, differ)
	for _, d := range all {
		fmt.Fprintf(text, "  %s: %s → %s\n", d.Name, d.A, d.B)
	}
}
