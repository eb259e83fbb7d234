package result

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
)

// WriteTable writes the result as text, starting with the verdict. If colour is set, faults are red.
func (r *Result) WriteTable(out io.Writer, colour bool) error {
	t := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	colours := map[bool]int{true: green, false: red}
	fmt.Fprintf(t, "%s: %s\n", paint(r.Verdict(), colours[r.Passed()], colour), r.Reason())
	for _, o := range r.Objectives {
		fmt.Fprintf(t, "  %s\ttarget %s\tresult %s\t%s\n", o.Figure, o.Target, o.Result, paint(o.Verdict(), colours[o.Passed], colour))
	}
	if r.Bottleneck != "" {
		fmt.Fprintln(t, "Bottleneck:", r.Bottleneck)
	}
	fmt.Fprintln(t)
	for _, row := range r.Figures.Rows() {
		var cells []string
		for _, f := range row {
			cells = append(cells, f.cell(colour))
		}
		fmt.Fprintf(t, "  %s\t%s\n", row[0].Row, strings.Join(cells, ", "))
	}
	for _, sentence := range r.Checked {
		fmt.Fprintf(t, "  checked\t%s\n", sentence)
	}
	writeSettings(t, "parameters", r.Settings)
	writeSettings(t, "environment", r.Environment)
	if err := t.Flush(); err != nil {
		return err
	}
	return writeWarnings(out, r.Warnings, colour)
}

// settingsWidth is the width at which settings wrap, so that the table fits in 120 columns.
const settingsWidth = 90

func writeSettings(t io.Writer, row string, settings []Setting) {
	line := ""
	for i, s := range settings {
		line += s.Name + " " + s.Value
		if i+1 < len(settings) && len(line+settings[i+1].Name+settings[i+1].Value) < settingsWidth {
			line += "; "
			continue
		}
		fmt.Fprintf(t, "  %s\t%s\n", row, line)
		row, line = "", ""
	}
}

func writeWarnings(out io.Writer, warnings []string, colour bool) error {
	for _, sentence := range warnings {
		if _, err := fmt.Fprintln(out, paint("Warning:", yellow, colour), sentence); err != nil {
			return err
		}
	}
	return nil
}

// ANSI color codes.
const red, green, yellow = 31, 32, 33

// paint wraps text in an ANSI color if wanted is true.
func paint(text string, colour int, wanted bool) string {
	if !wanted {
		return text
	}
	return fmt.Sprintf("\033[%dm%s\033[0m", colour, text)
}

// cell formats f's label, value and goal for a table row.
func (f Figure) cell(colour bool) string {
	text := strings.TrimSpace(f.Label + " " + paint(f.Text(), red, colour && f.Fault && f.Value > 0))
	if f.Goal != 0 {
		text += " (goal: " + f.Unit.Format(f.Goal) + ")"
	}
	return text
}
