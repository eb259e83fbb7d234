package plot

import (
	"math"

	"kith.example/loadtest/result"
)

// Bars is a horizontal bar chart with one group per metric. Each group has its own zero-based scale.
type Bars struct {
	Title  string
	Note   string // subtitle
	Groups []Group
	Footer string // text below the chart, such as the test conditions
}

// A Group holds the bars for one metric.
type Group struct {
	Title  string
	Unit   result.Unit
	Better result.Direction
	Bars   []Bar
}

// A Bar is one value, such as the median of several rounds.
type Bar struct {
	Label     string
	Note      string  // a few words beside the label, such as "no fsync"
	Value     float64 // NaN if not measured
	Low, High float64 // error bar; omitted if equal
	Strong    bool    // highlight in Kith's color instead of gray
}

// Bar chart dimensions in pixels.
const (
	minColumn = 360.0
	columnGap = 44.0
	barPitch  = 36.0
	barHeight = 9.0
	groupHead = 42.0
)

// SVG implements Plot. It arranges the groups in as many columns as fit.
func (b Bars) SVG(width int) []byte {
	c := &canvas{width: float64(width)}
	y := c.heading(b.Title, b.Note)
	inside := c.width - 2*margin + columnGap
	columns := max(min(int(inside/(minColumn+columnGap)), len(b.Groups)), 1)
	pitch := inside / float64(columns)
	bottom := y
	for i, g := range b.Groups {
		if i%columns == 0 {
			y = bottom
		}
		bottom = max(bottom, g.draw(c, margin+float64(i%columns)*pitch, y, pitch-columnGap))
	}
	if b.Footer != "" {
		bottom = c.paragraph(bottom+10, b.Footer)
	}
	return c.svg(b.Title, bottom+margin)
}

// draw draws the group below y and returns its bottom edge.
func (g Group) draw(c *canvas, x, y, width float64) float64 {
	y = g.head(c, x, y, width)
	most := math.SmallestNonzeroFloat64
	for _, bar := range g.Bars {
		if finite(bar.Value) {
			most = max(most, bar.Value)
		}
		if bar.spreads() {
			most = max(most, bar.High)
		}
	}
	for _, bar := range g.Bars {
		bar.label(c, x, y+22, width, g.Unit)
		bar.draw(c, x, y+28, func(v float64) float64 { return max(v, 0) / most * width })
		y += barPitch
	}
	return y + 2
}

// head draws the group's title, and a rule below it.
func (g Group) head(c *canvas, x, y, width float64) float64 {
	y += groupHead - 8
	c.text(x, y, ink, bold+` font-size="13"`, g.Title)
	if hint := string(g.Better) + " is better"; g.Better != "" {
		if 1.1*textWidth(g.Title)+textWidth(hint) > width {
			y += lineHeight
			c.text(x, y, faint, "", hint)
		} else {
			c.text(x+width, y, faint, right, hint)
		}
	}
	y += 8
	c.printf(`<path d="M%.1f %.1fh%.1f" %s/>`+"\n", x, y, width, rule.stroke())
	return y
}

func (b Bar) spreads() bool {
	return finite(b.Value) && finite(b.Low) && finite(b.High) && b.High > b.Low
}

// label draws the bar's name and value. If space is short, it omits the numeric range first and then the
// note.
func (b Bar) label(c *canvas, x, y, width float64, unit result.Unit) {
	weight := ""
	if b.Strong {
		weight = bold
	}
	if 1.1*textWidth(b.Label+unit.Format(b.Value))+0.9*textWidth(b.Note) > width {
		b.Note = ""
	}
	c.printf(`<text x="%.1f" y="%.1f"><tspan %s%s font-size="13">%s</tspan><tspan dx="6" %s>%s</tspan></text>`+"\n",
		x, y, ink.fill(), weight, escape(b.Label), faint.fill(), escape(b.Note))
	if !finite(b.Value) {
		c.text(x+width, y, faint, right, "not measured")
		return
	}
	value := unit.Format(b.Value)
	spread := ""
	if factor, _ := unit.Scale(b.Value); b.spreads() {
		spread = result.Number(b.Low/factor) + "–" + result.Number(b.High/factor)
	}
	if 1.1*textWidth(b.Label+value)+textWidth(b.Note+spread) > width {
		spread = ""
	}
	const gap = "\u00a0\u00a0" // With no range, a dx offset would push the value past the edge.
	c.printf(`<text x="%.1f" y="%.1f"%s><tspan %s>%s</tspan><tspan %s%s font-size="13">%s</tspan></text>`+"\n",
		x+width, y, right, faint.fill(), spread+gap, ink.fill(), bold, escape(value))
}

func (b Bar) draw(c *canvas, x, y float64, length func(float64) float64) {
	if !finite(b.Value) {
		return
	}
	k := muted
	if b.Strong {
		k = inks[0]
	}
	c.printf(`<rect x="%.1f" y="%.1f" width="%.1f" height="%g" rx="3" %s/>`+"\n", x, y, max(length(b.Value), 2), barHeight, k.fill())
	if b.spreads() {
		c.printf(`<path d="M%.1f %.1fv7m0-3.5H%.1fm0-3.5v7" stroke-width="1.2" %s/>`+"\n", x+length(b.Low), y+1, x+length(b.High), ink.stroke())
	}
}

func finite(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }
