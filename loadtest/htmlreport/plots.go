package htmlreport

import (
	"cmp"
	"encoding/base64"
	"html/template"
	"math"
	"slices"
	"strings"
	"unicode"

	"kith.example/loadtest/plot"
	"kith.example/loadtest/result"
)

// chart is a plot embedded in the page.
type chart struct {
	Title string
	Full  bool                  // spans the full page width
	Sizes map[int]template.HTML // SVG by width; CSS shows the best fit, so text is not scaled
	File  string
	Saved template.URL
}

// savedWidth is the width of a downloaded chart in pixels, chosen to fill a slide.
const savedWidth = 880

// renderCharts renders plots for the page. Only the downloadable versions include caption, since they are
// viewed out of context.
func renderCharts(plots []plot.Plot, caption string) (all []chart) {
	for i, p := range plots {
		one := chart{Full: i == 0 || i == len(plots)-1 && i%2 == 1, Sizes: map[int]template.HTML{}}
		saved := p
		switch p := p.(type) {
		case plot.Lines:
			p.Note = caption
			one.Title = p.Title
			saved = p
		case plot.Bars:
			p.Note = caption
			one.Title = p.Title
			saved = p
		}
		widths := []int{360, 552}
		if one.Full {
			widths = append(widths, 760, 1120)
		}
		for _, width := range widths {
			one.Sizes[width] = template.HTML(p.SVG(width)) // Package plot escapes all text.
		}
		words := strings.FieldsFunc(strings.ToLower(one.Title), func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) })
		one.File = strings.Join(words, "-") + ".svg"
		one.Saved = template.URL("data:image/svg+xml;base64," + base64.StdEncoding.EncodeToString(saved.SVG(savedWidth)))
		all = append(all, one)
	}
	return all
}

func plotsOfRun(r *result.Result) (all []plot.Plot) {
	latencies := slices.Clone(r.Latencies)
	slices.SortStableFunc(latencies, func(a, b result.Latency) int { return min(len(a.Prefix), 1) - min(len(b.Prefix), 1) })
	if p := percentiles(latencies); p.Lines != nil {
		p.Lines[0].Named = true
		all = append(all, p)
	} else if p := costs(r.Figures); p.Groups != nil {
		all = append(all, p)
	}
	begin, end := plottedRange(r)
	for _, group := range byPlot(r.Series) {
		p := overTime(group[0], begin, end)
		for _, s := range group {
			if points := slices.DeleteFunc(slices.Clone(s.Points), func(p [2]float64) bool { return p[0] < begin || p[0] > end }); len(points) > 0 {
				p.Lines = append(p.Lines, plot.Line{Label: s.Label, Points: points})
			}
		}
		p.Bands = bands(r.Phases, end-begin)
		p.Wide = len(p.Lines) > 1 && p.Unit == result.Milliseconds
		if p.Lines != nil {
			all = append(all, p)
		}
	}
	return all
}

// plotsOfDiff returns charts that overlay the two runs, aligned at the start of their measurements.
func plotsOfDiff(d *result.Diff) (all []plot.Plot) {
	var latencies []result.Latency
	for i, r := range []*result.Result{d.A, d.B} {
		if at := slices.IndexFunc(r.Latencies, func(l result.Latency) bool { return l.Prefix == "" }); at >= 0 {
			l := r.Latencies[at]
			l.Row = "AB"[i:i+1] + ": " + l.Row
			latencies = append(latencies, l)
		}
	}
	if p := percentiles(latencies); len(p.Lines) == 2 {
		all = append(all, p)
	}
	for _, group := range byPlot(d.A.Series) {
		a := group[max(slices.IndexFunc(group, func(s result.Series) bool {
			f, _ := d.A.Figures.Find(s.Name)
			return f.Headline != ""
		}), 0)]
		at := slices.IndexFunc(d.B.Series, func(s result.Series) bool { return s.Name == a.Name && s.Unit == a.Unit })
		if at < 0 {
			continue
		}
		b := d.B.Series[at]
		lines := []plot.Line{{Label: "A: " + a.Label, Points: measured(a, d.A.Phases)}, {Label: "B: " + b.Label, Points: measured(b, d.B.Phases)}}
		p := overTime(a, 0, max(last(lines[0].Points), last(lines[1].Points)))
		p.Lines = lines
		if lines[0].Points != nil && lines[1].Points != nil {
			all = append(all, p)
		}
	}
	return all
}

func overTime(s result.Series, begin, end float64) plot.Lines {
	return plot.Lines{Title: s.Plot, Unit: s.Unit, X: plot.Time(begin, end)}
}

func last(points [][2]float64) float64 {
	if len(points) == 0 {
		return 0
	}
	return points[len(points)-1][0]
}

func byPlot(all []result.Series) (groups [][]result.Series) {
	for _, s := range all {
		i := slices.IndexFunc(groups, func(g []result.Series) bool { return g[0].Plot == s.Plot })
		if i < 0 {
			i = len(groups)
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], s)
	}
	return groups
}

// bands labels the phases that cover at least 2% of a chart. It shades the unmeasured phases, or alternate
// phases if the run has no measurement phase.
func bands(phases []result.Phase, seconds float64) (all []plot.Band) {
	const mostBands = 50
	measures := slices.ContainsFunc(phases, isMeasuring)
	for _, p := range phases {
		if p.To-p.From >= seconds/mostBands && len(all) < mostBands {
			all = append(all, plot.Band{Label: p.Name, From: p.From, To: p.To, Shaded: measures && !isMeasuring(p) || !measures && len(all)%2 == 0})
		}
	}
	return all
}

func isMeasuring(p result.Phase) bool { return p.Name == result.Measuring }

// plottedRange returns the time range to plot, in seconds: the measurement and the phase before it.
// Earlier setup is omitted because it can take far longer.
func plottedRange(r *result.Result) (begin, end float64) {
	first := slices.IndexFunc(r.Phases, isMeasuring)
	if first < 0 {
		for _, s := range r.Series {
			end = max(end, last(s.Points))
		}
		return 0, end
	}
	for _, p := range r.Phases {
		if isMeasuring(p) {
			end = p.To
		}
	}
	return r.Phases[max(first-1, 0)].From, end
}

// measured returns the points within the measurement phase, with times relative to its start. If there is
// no such phase, it returns all points.
func measured(s result.Series, phases []result.Phase) (points [][2]float64) {
	i := slices.IndexFunc(phases, isMeasuring)
	if i < 0 {
		return s.Points
	}
	for _, p := range s.Points {
		if phases[i].From < p[0] && p[0] <= phases[i].To {
			points = append(points, [2]float64{p[0] - phases[i].From, p[1]})
		}
	}
	return points
}

// percentiles draws an HdrHistogram-style chart, in which each additional nine (p90, p99, p99.9) gets
// equal width to show the tail. The axis ends at the slowest sample.
func percentiles(latencies []result.Latency) plot.Lines {
	const mostNines, stepsOfANine = 6, 24
	p := plot.Lines{Title: "Latency by percentile", Unit: result.Milliseconds, Wide: true}
	for _, l := range latencies {
		if l.Histogram.Count() == 0 {
			continue
		}
		nines := min(max(math.Log10(float64(l.Histogram.Count())), 1), mostNines)
		along := []float64{math.Log10(2), nines}
		for step := 1.0; step < nines*stepsOfANine; step++ {
			along = append(along, step/stepsOfANine)
		}
		slices.Sort(along)
		line := plot.Line{Label: l.Row}
		for _, x := range along {
			percentile := math.Round(1e9*(1-math.Pow(10, -x))) / 1e7 // Round so that p99 matches the table.
			if x == nines {
				percentile = 100
			}
			line.Points = append(line.Points, [2]float64{x, l.Histogram.Millis(percentile)})
		}
		p.Lines = append(p.Lines, line)
		p.X.To = max(p.X.To, nines)
	}
	for i, l := range p.Lines {
		p.Lines[i].Points = append(l.Points, [2]float64{p.X.To, l.Points[len(l.Points)-1][1]})
	}
	for i, label := range []string{"p50", "p90", "p99", "p99.9", "p99.99", "p99.999"} {
		if at := max(float64(i), math.Log10(2)); at < p.X.To-0.4 {
			p.X.Ticks = append(p.X.Ticks, plot.Tick{At: at, Label: label})
		}
	}
	p.X.Ticks = append(p.X.Ticks, plot.Tick{At: p.X.To, Label: "max"})
	return p
}

const maxBars = 24

// costs charts the CPU costs of a workload that has no latency histograms. The cheaper half gets its own
// scale.
func costs(all result.Figures) plot.Bars {
	var bars []plot.Bar
	for _, f := range all {
		if f.Unit == result.Microseconds && f.Better == result.Lower && len(bars) < maxBars {
			bars = append(bars, plot.Bar{Label: f.Row, Note: f.Label, Value: f.Value, Strong: f.Headline != ""})
		}
	}
	slices.SortStableFunc(bars, func(a, b plot.Bar) int { return cmp.Compare(a.Value, b.Value) })
	p := plot.Bars{Title: "Cost per operation"}
	if len(bars) < 2 {
		return p
	}
	const mostInOne = 4
	for part := range slices.Chunk(bars, max((len(bars)+1)/2, mostInOne)) {
		title := "Up to " + result.Microseconds.Format(part[len(part)-1].Value)
		p.Groups = append(p.Groups, plot.Group{Title: title, Unit: result.Microseconds, Better: result.Lower, Bars: part})
	}
	return p
}
