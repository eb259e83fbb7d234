package plot

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"kith.example/loadtest/result"
)

// Lines is a line chart whose series share one unit.
type Lines struct {
	Title string
	Note  string // subtitle
	Unit  result.Unit
	Lines []Line
	X     Axis
	Bands []Band
	Wide  bool // allow a logarithmic scale for widely spread values
}

// A Line is one series of a line chart.
type Line struct {
	Label  string
	Points [][2]float64 // (x, y), sorted by x
	Named  bool         // label the values at the x ticks
}

// A Band is a labeled range of the x axis, such as the warm-up.
type Band struct {
	Label    string
	From, To float64
	Shaded   bool
}

// A frame is the plot area and its axes.
type frame struct {
	left, right, top, bottom float64
	x, y                     Axis
}

func (f frame) atX(v float64) float64 { return f.left + f.x.part(v)*(f.right-f.left) }
func (f frame) atY(v float64) float64 { return f.bottom - f.y.part(v)*(f.bottom-f.top) }

// SVG implements Plot.
func (l Lines) SVG(width int) []byte {
	c := &canvas{width: float64(width)}
	l.Lines = drawable(l.Lines, width)
	f := frame{x: l.X, y: valueAxis(l.Lines, l.Unit, l.Wide), right: c.width - margin - 8}
	f.top = l.legend(c, c.heading(l.Title, l.Note)) + 28
	f.bottom = f.top + min(max(c.width*0.32, 130), 280)
	for _, t := range f.y.Ticks {
		f.left = max(f.left, margin+textWidth(t.Label)+8)
	}
	for _, b := range l.Bands {
		b.draw(c, f)
	}
	f.grid(c)
	for i, line := range slices.Backward(l.Lines) { // Draw the first line on top.
		line.draw(c, f, inks[i%len(inks)], len(l.Lines) == 1 || i == 0 && line.Named)
	}
	for i, line := range l.Lines {
		if i > 0 && f.hides(l.Lines[0], line) {
			c.printf(`<path d="%s" stroke-width="2" stroke-dasharray="4 7" %s/>`+"\n", f.path(line), inks[i%len(inks)].stroke())
		}
	}
	return c.svg(l.Title, f.bottom+lineHeight+margin)
}

// drawable removes non-finite points and downsamples the lines to about one point per pixel. It keeps each
// bucket's minimum and maximum, so that spikes stay visible.
func drawable(lines []Line, width int) []Line {
	lines = slices.Clone(lines)
	for i, l := range lines {
		points := slices.DeleteFunc(slices.Clone(l.Points), func(p [2]float64) bool { return !finite(p[0]) || !finite(p[1]) })
		lines[i].Points = points
		if len(points) <= width {
			continue
		}
		lines[i].Points = nil
		for part := range slices.Chunk(points, 2*len(points)/width+1) {
			low := slices.MinFunc(part, byValue)
			high := slices.MaxFunc(part, byValue)
			if low[0] > high[0] {
				low, high = high, low
			}
			lines[i].Points = append(lines[i].Points, low, high)
		}
	}
	return lines
}

// legend draws the legend below y and returns its bottom edge.
func (l Lines) legend(c *canvas, y float64) float64 {
	const mark, gap = 18, 14
	x := c.width
	y += 4
	for i, line := range l.Lines {
		if x+mark+textWidth(line.Label) > c.width-margin {
			x = margin
			y = y + lineHeight
		}
		c.printf(`<rect x="%.1f" y="%.1f" width="13" height="4" rx="2" %s/>`, x, y-6, inks[i%len(inks)].fill())
		c.text(x+mark, y, ink, "", line.Label)
		x += mark + textWidth(line.Label) + gap
	}
	return y
}

func (b Band) draw(c *canvas, f frame) {
	from, to := f.atX(b.From), f.atX(b.To)
	if to-from < 2 {
		return
	}
	if b.Shaded {
		c.printf(`<rect x="%.1f" y="%.1f" width="%.1f" height="%.1f" %s/>`+"\n", from, f.top, to-from-1, f.bottom-f.top, well.fill())
	}
	if textWidth(b.Label)*10/textSize < to-from {
		c.text((from+to)/2, f.top-7, faint, centred+` font-size="10"`, b.Label)
	}
}

// grid draws the ticks of both axes, skipping labels that would overlap.
func (f frame) grid(c *canvas) {
	for i, t := range f.y.Ticks {
		k := rule
		if i == 0 {
			k = muted
		}
		c.printf(`<path d="M%.1f %.1fH%.1f" %s/>`, f.left, math.Round(f.atY(t.At))+0.5, f.right, k.stroke())
		c.text(f.left-8, f.atY(t.At)+4, faint, right, t.Label)
	}
	taken := math.Inf(1)
	for _, t := range slices.Backward(f.x.Ticks) {
		x := f.atX(t.At)
		c.printf(`<path d="M%.1f %.1fv4" %s/>`, x, f.bottom+1, muted.stroke())
		if x+textWidth(t.Label)/2+5 < taken {
			c.text(x, f.bottom+lineHeight+1, faint, centred, t.Label)
			taken = x - textWidth(t.Label)/2
		}
	}
}

func (l Line) draw(c *canvas, f frame, k colour, filled bool) {
	if len(l.Points) == 0 {
		return
	}
	d := f.path(l)
	first := l.Points[0]
	last := l.Points[len(l.Points)-1]
	if filled {
		c.printf(`<path d="%sV%.1fH%.1fZ" fill-opacity=".09" %s/>`+"\n", d, f.bottom, f.atX(first[0]), k.fill())
	}
	c.printf(`<path d="%s" stroke-width="2" stroke-linejoin="round" stroke-linecap="round" %s/>`+"\n", d, k.stroke())
	if first == last {
		c.printf(`<circle cx="%.1f" cy="%.1f" r="3" %s/>`, f.atX(first[0]), f.atY(first[1]), k.fill())
	}
	if l.Named {
		l.name(c, f, k)
	}
}

func (f frame) path(l Line) string {
	var path []string
	for _, p := range l.Points {
		path = append(path, fmt.Sprintf("%.1f %.1f", f.atX(p[0]), f.atY(p[1])))
	}
	return "M" + strings.Join(path, "L")
}

// hides reports whether one line covers nearly all of another, which would then seem to be missing.
func (f frame) hides(above, below Line) bool {
	covered := 0
	for i, p := range below.Points[:min(len(above.Points), len(below.Points))] {
		if q := above.Points[i]; math.Hypot(f.atX(p[0])-f.atX(q[0]), f.atY(p[1])-f.atY(q[1])) < 1 {
			covered++
		}
	}
	return covered > len(below.Points)*9/10
}

// name labels the line's values at the x ticks. Labels go above and to the left, clear of a rising line.
func (l Line) name(c *canvas, f frame, k colour) {
	free := f.left
	for _, t := range f.x.Ticks {
		i := slices.IndexFunc(l.Points, func(p [2]float64) bool { return math.Abs(p[0]-t.At) < 1e-9 })
		if i < 0 {
			continue
		}
		x := f.atX(t.At)
		y := f.atY(l.Points[i][1])
		text := f.y.unit.Format(l.Points[i][1])
		if x-textWidth(text) < free {
			continue
		}
		free = x + 4
		c.printf(`<circle cx="%.1f" cy="%.1f" r="3.5" %s/>`, x, y, k.fill())
		c.text(x+2, y-9, k, right+bold, text)
	}
}
