// Package htmlreport renders one result, or a comparison of two, as a self-contained HTML file
// without scripts.
package htmlreport

import (
	"cmp"
	"embed"
	"fmt"
	"html/template"
	"io"
	"slices"
	"strings"
	"sync"

	"kith.example/loadtest/result"
)

//go:embed page.html page.css
var files embed.FS

// templates is parsed lazily to avoid slowing down the startup of every kith command.
var templates = sync.OnceValue(func() *template.Template { return template.Must(template.ParseFS(files, "page.html", "page.css")) })

// A view is the template's data.
type view struct {
	Title    string
	About    []string // lines below the title
	Warnings []string
	Tiles    []tile
	Charts   []chart
	Run      *result.Result // exactly one of Run and Diff is set
	Diff     *result.Diff
}

// A tile shows a key metric at the top of the page.
type tile struct {
	Title, Number, Unit string
	Below               string
	Verdict, Change     string // only in a comparison
}

// maxTiles limits the tiles to two rows.
const maxTiles = 8

// Write renders the HTML report for one run.
func Write(out io.Writer, r *result.Result) error {
	v := view{Title: "kith load " + r.Load, About: []string{about(r), provenance(r)}, Warnings: r.Warnings, Run: r}
	if r.Failed == "" {
		for _, f := range headlines(r.Figures) {
			t := newTile(f)
			t.Below = tileSubtitle(f, r.Figures)
			v.Tiles = append(v.Tiles, t)
		}
		v.Charts = renderCharts(plotsOfRun(r), fmt.Sprintf("%s: %s", v.Title, about(r)))
	}
	return templates().Execute(out, v)
}

// WriteDiff renders the HTML report that compares two runs.
func WriteDiff(out io.Writer, d *result.Diff) error {
	v := view{Title: "Run comparison", Warnings: d.Warnings, Diff: d, About: []string{
		fmt.Sprintf("A is %s: %s · %s", d.NameA, d.A.Load, provenance(d.A)), fmt.Sprintf("B is %s: %s · %s", d.NameB, d.B.Load, provenance(d.B)),
	}}
	for _, f := range headlines(d.B.Figures) {
		for _, c := range d.Changes {
			if c.A != nil && c.B != nil && c.B.Name == f.Name {
				t := newTile(f)
				t.Below = strings.ReplaceAll("A: "+c.A.Text(), " ", "\u00a0")
				t.Verdict = c.Verdict()
				t.Change = c.Size()
				v.Tiles = append(v.Tiles, t)
			}
		}
	}
	v.Charts = renderCharts(plotsOfDiff(d), fmt.Sprintf("A is %s, B is %s", d.NameA, d.NameB))
	return templates().Execute(out, v)
}

func newTile(f result.Figure) tile {
	t := tile{Title: cmp.Or(f.Headline, f.Title())}
	t.Number, t.Unit = f.Unit.Split(f.Value)
	if f.Unit == result.PerSecond {
		t.Unit = "per second"
	}
	return t
}

// headlines selects the metrics for the tiles. If none is marked as a headline, it uses the first metrics
// that have a Direction.
func headlines(all result.Figures) result.Figures {
	top := slices.DeleteFunc(slices.Clone(all), func(f result.Figure) bool { return f.Headline == "" })
	if len(top) == 0 {
		top = slices.DeleteFunc(slices.Clone(all), func(f result.Figure) bool { return f.Better == "" || f.Fault })
	}
	return top[:min(len(top), maxTiles)]
}

// tileSubtitle returns the text below a tile's value: the metric's goal, or another metric from the same
// row.
func tileSubtitle(f result.Figure, all result.Figures) string {
	if f.Goal != 0 {
		return "goal: " + f.Unit.Format(f.Goal)
	}
	for _, other := range all {
		if other.Row == f.Row && other.Name != f.Name && other.Label != "" && other.Headline == "" {
			return other.Label + " " + other.Text()
		}
	}
	return ""
}

// maxInAbout limits the parameters shown under the page title.
const maxInAbout = 6

func about(r *result.Result) string {
	var parts []string
	for _, s := range r.Settings {
		if len(parts) < maxInAbout && s.Value != "no" {
			parts = append(parts, s.Name+" "+s.Value)
		}
	}
	return strings.Join(parts, " · ")
}

// provenance returns a run's date, Kith version and CPU.
func provenance(r *result.Result) string {
	var parts []string
	if !r.Began.IsZero() {
		parts = append(parts, r.Began.UTC().Format("2 January 2006, 15:04 UTC"))
	}
	for _, s := range r.Environment {
		if format, ok := map[string]string{"kith": "Kith %s", "processor": "%s", "cores": "%s cores"}[s.Name]; ok {
			parts = append(parts, fmt.Sprintf(format, s.Value))
		}
	}
	return strings.Join(parts, " · ")
}
