package result

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
)

// WriteTable writes the result for people. If colour is set, faults are red.
func (r *Result) WriteTable(out io.Writer, colour bool) error {
	t := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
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
	return t.Flush()
}

const red = 31

// paint returns a text in a colour of the terminal, if colours are wanted.
func paint(text string, colour int, wanted bool) string {
	if !wanted {
		return text
	}
	return fmt.Sprintf("\033[%dm%s\033[0m", colour, text)
}

// cell returns the figure as a part of its row.
func (f Figure) cell(colour bool) string {
	text := strings.TrimSpace(f.Label + " " + paint(f.Text(), red, colour && f.Fault && f.Value > 0))
	if f.Goal != 0 {
		text += " (goal: " + f.Unit.Format(f.Goal) + ")"
	}
	return text
}
