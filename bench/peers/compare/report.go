package compare

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"kith.example/bench/peers/servers"
	"kith.example/loadtest/plot"
	"kith.example/loadtest/result"
)

// A table is a titled grid whose first row is the header.
type table struct {
	title string
	rows  [][]string
}

// Text formats the comparison for a terminal.
func (c *Comparison) Text() []byte {
	var out bytes.Buffer
	for _, l := range c.Loads {
		t := c.details(l)
		fmt.Fprintf(&out, "%s\n", t.title)
		columns := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
		for _, row := range t.rows {
			fmt.Fprintf(columns, "  %s\n", strings.Join(row, "\t"))
		}
		_ = columns.Flush() // Writing to a buffer cannot fail.
		out.WriteByte('\n')
	}
	fmt.Fprintf(&out, "%s\n\n%s\n", strings.Join(c.notes(), "\n"), c.conditions())
	return out.Bytes()
}

// Markdown formats the comparison as a summary table followed by the detailed results.
func (c *Comparison) Markdown() []byte {
	var out bytes.Buffer
	tables := []table{c.summary()}
	for _, l := range c.Loads {
		tables = append(tables, c.details(l))
	}
	fmt.Fprintf(&out, "# Side by side\n\n%s\n\n", c.conditions())
	for _, t := range tables {
		fmt.Fprintf(&out, "## %s\n\n", t.title)
		rule := append([]string{"---", "---"}, slices.Repeat([]string{"---:"}, len(t.rows[0])-2)...)
		for _, row := range slices.Insert(t.rows, 1, rule) {
			fmt.Fprintf(&out, "| %s |\n", strings.Join(row, " | "))
		}
		out.WriteByte('\n')
	}
	fmt.Fprintf(&out, "## The servers\n\n- %s\n", strings.ReplaceAll(strings.Join(c.notes(), "\n- "), "<", "&lt;"))
	return out.Bytes()
}

// plotWidth is the typical width of a rendered README in pixels. It fits two bar groups.
const plotWidth = 880

// SVG renders the summary as bar charts, sorted from best to worst.
func (c *Comparison) SVG() []byte {
	bars := plot.Bars{Title: "Side by side", Note: "Every server gets the same workload. A message completes when it is acknowledged and delivered.",
		Footer: c.conditions()}
	for _, l := range c.Loads {
		for _, column := range l.columns {
			if column.headline != "" {
				bars.Groups = append(bars.Groups, c.bars(l, column))
			}
		}
	}
	return bars.SVG(plotWidth)
}

func (c *Comparison) bars(l Load, col column) plot.Group {
	g := plot.Group{Title: col.headline, Better: col.better}
	var failed []plot.Bar
	for _, e := range c.Entries {
		bar := plot.Bar{Label: e.Name, Strong: e.Key == servers.KithKey}
		if s, ok := e.spread(l, col.figure); ok {
			bar.Note = e.barNote(l, col)
			g.Unit = s.Unit
			bar.Value = s.Median
			bar.Low = s.Low
			bar.High = s.High
			g.Bars = append(g.Bars, bar)
		} else if e.failed(l) {
			bar.Note = "failed"
			bar.Value = math.NaN()
			failed = append(failed, bar)
		}
	}
	slices.SortStableFunc(g.Bars, func(a, b plot.Bar) int { return cmp.Compare(a.Value, b.Value) })
	if col.better == result.Higher {
		slices.Reverse(g.Bars)
	}
	g.Bars = append(g.Bars, failed...)
	return g
}

// barNote returns the text beside a server's name in a chart.
func (e *Entry) barNote(l Load, col column) string {
	var notes []string
	if e.fellBehind(l) {
		notes = append(notes, "fell behind")
	} else if e.Key == servers.FloorKey {
		notes = append(notes, "the floor")
	} else if ratio, ok := e.spread(l, floorRatio); ok && col == mixCPU {
		notes = append(notes, fmt.Sprintf("%.1f× floor", ratio.Median))
	}
	if !e.Durable && l.plan.Connections == 0 {
		notes = append(notes, "no fsync")
	}
	return strings.Join(notes, ", ")
}

// newTable returns a table with one row per server, showing its name and durability.
func (c *Comparison) newTable(title string) table {
	t := table{title, [][]string{{"Server", "Synced"}}}
	for _, e := range c.Entries {
		t.rows = append(t.rows, []string{e.Name, map[bool]string{true: "yes", false: "no"}[e.Durable]})
	}
	return t
}

func (c *Comparison) summary() table {
	t := c.newTable("Medians")
	for _, l := range c.Loads {
		for _, column := range l.columns {
			if column.headline != "" {
				c.addColumn(t, column.headline, l, column.figure, func(s Spread) string { return s.Unit.Format(s.Median) })
			}
		}
	}
	return t
}

func (c *Comparison) details(l Load) table {
	rounds := fmt.Sprintf("median (lowest–highest) of %d rounds", l.Rounds)
	if l.Rounds == 1 {
		rounds = "one round"
	}
	t := c.newTable(l.Title + ": " + rounds)
	for _, column := range l.columns {
		c.addColumn(t, column.title, l, column.figure, func(s Spread) string {
			if l.Rounds == 1 {
				return s.Unit.Format(s.Median)
			}
			factor, _ := s.Unit.Scale(s.Median)
			return fmt.Sprintf("%s (%s–%s)", s.Unit.Format(s.Median), result.Number(s.Low/factor), result.Number(s.High/factor))
		})
	}
	return t
}

func (c *Comparison) addColumn(t table, title string, l Load, figure string, text func(Spread) string) {
	t.rows[0] = append(t.rows[0], title)
	for i, e := range c.Entries {
		cell := "–"
		if s, ok := e.spread(l, figure); ok {
			cell = text(s)
			if e.fellBehind(l) && figure == mixCPU.figure {
				cell += ", fell behind"
			}
		} else if e.failed(l) {
			cell = "failed"
		}
		t.rows[i+1] = append(t.rows[i+1], cell)
	}
}

// notes describes each server's configuration, failures and warnings.
func (c *Comparison) notes() (all []string) {
	for _, e := range c.Entries {
		all = append(all, fmt.Sprintf("%s (%s): %s", e.Name, strings.TrimSpace(fmt.Sprintf("%s %.8s", e.Version, e.Commit)), e.SetUp))
	}
	for _, e := range c.Entries {
		spoiled := []string(nil)
		warning := ""
		for _, l := range c.Loads {
			if e.fellBehind(l) {
				all = append(all, fmt.Sprintf("%s fell behind in %s, %s.", e.Name, l.Key, e.Outcomes[l.Key].Behind))
			}
			if o := e.Outcomes[l.Key]; e.failed(l) {
				all = append(all, fmt.Sprintf("%s failed %s in %s", e.Name, l.Key, o.Failed))
			} else if o != nil && len(o.Warnings) > 0 {
				spoiled = append(spoiled, l.Key)
				warning = o.Warnings[0]
			}
		}
		if spoiled != nil {
			all = append(all, fmt.Sprintf("%s has warnings for %s, such as: %s", e.Name, strings.Join(spoiled, ", "), warning))
		}
	}
	for _, s := range c.Skipped {
		all = append(all, fmt.Sprintf("%s was skipped: %s.", s.Name, s.Why))
	}
	return all
}

func (c *Comparison) conditions() string {
	m := map[string]string{}
	for _, s := range c.Machine {
		m[s.Name] = s.Value
	}
	text := fmt.Sprintf("Measured on %s with Linux %s, %s, and %s cores (%s), shared by the server and the load generator. CPU and memory cover all "+
		"server processes.", c.Began.Format(time.DateOnly), m["kernel"], m["file system"], m["cores"], m["processor"])
	for _, l := range c.Loads {
		if p := l.plan; l.Key == mixKey {
			text += fmt.Sprintf(" The mix runs for %v after a %v warm-up, with messages of %d bytes on average.", p.Duration, p.Warmup, p.Size)
		} else if p.Connections == 0 {
			text += fmt.Sprintf(" The direct and group workloads run for %v after a %v warm-up, with messages of %d bytes.", p.Duration, p.Warmup, p.Size)
			break
		}
	}
	return text + " Synced means that the server fsyncs a message before acknowledging it."
}

// maxFailureRunes truncates errors in the report, leaving room for the oracle's summary and first example.
const maxFailureRunes = 500

func oneLine(err error) string {
	return fmt.Sprintf("%.*s", maxFailureRunes, strings.Join(strings.Fields(strings.ReplaceAll(err.Error(), "\n", "; ")), " "))
}
