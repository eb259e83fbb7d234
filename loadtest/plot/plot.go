// Package plot draws line and bar charts as standalone SVG images, for pages, READMEs and slides.
//
// Light colors are set as attributes, which every viewer supports, and a style sheet overrides
// them in dark mode. Each image has its own background, because a README can be dark on a light
// system. Browser chart libraries are unsuitable because they need a script.
package plot

import (
	"bytes"
	"fmt"
	"html"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A Plot renders as SVG at any width of about 320 pixels or more. The font size does not depend on the
// width.
type Plot interface {
	SVG(width int) []byte
}

// A colour is a CSS class with its light and dark values.
type colour struct{ class, light, dark string }

var (
	paper = colour{"paper", "#ffffff", "#151a19"}
	well  = colour{"well", "#f1f4f3", "#1d2322"}
	rule  = colour{"rule", "#e2e7e5", "#28302e"}
	ink   = colour{"ink", "#15201d", "#e8eeec"}
	faint = colour{"faint", "#616e6a", "#8d9a96"}
	muted = colour{"muted", "#a9b5b1", "#56635f"}

	// inks is the palette for lines. The first entry is Kith's brand color.
	inks = []colour{
		{"teal", "#0b7268", "#4fc3b3"}, {"amber", "#c27400", "#e9b458"}, {"violet", "#7452c7", "#b3a0f2"},
		{"rose", "#c2386b", "#f28bb0"}, {"blue", "#2272c3", "#7ab8f5"}, {"olive", "#6b7a16", "#bccb63"},
	}
)

// Common dimensions in pixels.
const (
	margin     = 20.0
	titleSize  = 15.0
	textSize   = 12.0
	lineHeight = 18.0
)

// A canvas accumulates the body of an SVG image.
type canvas struct {
	bytes.Buffer
	width float64
}

func (c *canvas) printf(format string, args ...any) { fmt.Fprintf(c, format, args...) }

// fill returns the SVG attributes that fill a shape or text with k.
func (k colour) fill() string { return fmt.Sprintf(`class="f-%s" fill="%s"`, k.class, k.light) }

// stroke returns the SVG attributes that stroke a line with k.
func (k colour) stroke() string {
	return fmt.Sprintf(`class="s-%s" stroke="%s" fill="none"`, k.class, k.light)
}

// Optional text attributes.
const (
	centred = ` text-anchor="middle"`
	right   = ` text-anchor="end"`
	bold    = ` font-weight="600"`
)

func (c *canvas) text(x, y float64, k colour, attributes, text string) {
	c.printf(`<text x="%.1f" y="%.1f" %s%s>%s</text>`+"\n", x, y, k.fill(), attributes, escape(text))
}

// escape escapes text for XML and removes control characters, which XML forbids.
func escape(text string) string {
	return html.EscapeString(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return -1
		}
		return r
	}, text))
}

// heading draws a title and subtitle and returns their bottom edge.
func (c *canvas) heading(title, note string) (y float64) {
	y = margin - 6
	for _, line := range wrap(title, (c.width-2*margin)*textSize/titleSize) {
		y += lineHeight + 2
		c.text(margin, y, ink, fmt.Sprintf(`%s font-size="%g"`, bold, titleSize), line)
	}
	return c.paragraph(y+1, note)
}

// paragraph draws wrapped secondary text below y and returns its bottom edge.
func (c *canvas) paragraph(y float64, text string) float64 {
	for _, line := range wrap(text, c.width-2*margin) {
		y += lineHeight
		c.text(margin, y, faint, "", line)
	}
	return y
}

// textWidth estimates the width of text in pixels. It assumes a wide font, because the viewer's font is
// unknown.
func textWidth(text string) float64 { return 0.56 * textSize * float64(utf8.RuneCountInString(text)) }

// wrap breaks text into lines that fit width.
func wrap(text string, width float64) (lines []string) {
	for word := range strings.FieldsSeq(text) {
		if last := len(lines) - 1; last >= 0 && textWidth(lines[last]+" "+word) <= width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}

// svg wraps the canvas in a complete SVG document.
func (c *canvas) svg(title string, height float64) []byte {
	var out canvas
	out.printf(`<svg xmlns="http://www.w3.org/2000/svg" class="plot" width="%.0f" height="%.0f" viewBox="0 0 %.0[1]f %.0[2]f" role="img" aria-label="%s" `,
		c.width, height, escape(title))
	out.printf(`font-family="-apple-system, 'Segoe UI', Inter, Roboto, 'Noto Sans', Helvetica, Arial, sans-serif" font-size="%g">`+"\n", textSize)
	out.printf("<style>@media screen and (prefers-color-scheme: dark){")
	for _, k := range append([]colour{paper, well, rule, ink, faint, muted}, inks...) {
		out.printf(".plot .f-%s{fill:%s}.plot .s-%[1]s{stroke:%[2]s}", k.class, k.dark)
	}
	out.printf("}</style>\n")
	out.printf(`<rect width="%.0f" height="%.0f" rx="16" %s/>`+"\n%s</svg>\n", c.width, height, paper.fill(), c.Bytes())
	return out.Bytes()
}
