package plot

import (
	"encoding/xml"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kith.example/loadtest/result"
)

func TestSVG_IsWellFormedForAnyValues(t *testing.T) {
	const hostile = "<script>&\"\x00"
	for _, v := range []float64{0, -1, 1e-300, 1, 1e300, math.NaN(), math.Inf(1)} {
		lines := []Line{{Label: hostile, Points: [][2]float64{{0, 0.5}, {1, v}}, Named: true}, {Points: [][2]float64{{1, v}}}, {}}
		for _, p := range []Plot{
			Bars{}, Lines{},
			Bars{hostile, hostile, []Group{{hostile, hostile, hostile, []Bar{{hostile, hostile, v, v / 2, v, true}}}}, hostile},
			Lines{hostile, hostile, hostile, lines, Time(0, 1), []Band{{hostile, 0, 1, true}}, true},
			Lines{Lines: lines[1:], X: Time(1e300, 1e300), Unit: result.Bytes},
		} {
			svg := p.SVG(400)
			if err := xml.Unmarshal(svg, new(struct{})); err != nil || regexp.MustCompile(`NaN|Inf|<script`).Match(svg) {
				t.Errorf("with %v the image is %s (%v)", v, svg, err)
			}
		}
	}
}

func TestBars_ShareScaleFromZero(t *testing.T) {
	bars := []Bar{{Label: "a", Value: 10, Strong: true}, {Label: "b", Value: 20, Low: 15, High: 40}}
	svg := string(Bars{Groups: []Group{{Unit: result.Microseconds, Bars: bars}}}.SVG(400 + 2*margin))
	for _, want := range []string{`width="100.0"`, `width="200.0"`, `M170.0 `, `H420.0`, "15–40", "20 µs"} {
		if !strings.Contains(svg, want) {
			t.Errorf("the image is %s, want %s in it", svg, want)
		}
	}
}

func TestLines_DownsamplingKeepsSpike(t *testing.T) {
	var l Line
	for second := range 86_400 {
		l.Points = append(l.Points, [2]float64{float64(second), 5})
	}
	l.Points[50_001][1] = 900
	if got := drawable([]Line{l}, 400)[0].Points; len(got) > 400 || !slices.Contains(got, l.Points[50_001]) {
		t.Errorf("%d points are left, the highest is %v; want at most 400, with the stall", len(got), slices.MaxFunc(got, byValue))
	}
}

func TestAxis_HasRoundLabels(t *testing.T) {
	of := func(unit result.Unit, low, high float64) Axis {
		return valueAxis([]Line{{Points: [][2]float64{{0, low}, {1, high}}}}, unit, true)
	}
	for want, a := range map[string]Axis{
		"0, 0.1 ms, 0.2 ms, 0.3 ms, 0.4 ms":   of(result.Milliseconds, 0.2, 0.31),
		"0.1 ms, 1 ms, 10 ms, 100 ms, 500 ms": of(result.Milliseconds, 0.2, 300),
		"0, 50 MiB, 100 MiB, 150 MiB":         of(result.Bytes, 90<<20, 130<<20),
		"1 min, 2 min, 3 min, 4 min":          Time(10, 250),
	} {
		var labels []string
		for _, tick := range a.Ticks {
			labels = append(labels, tick.Label)
		}
		if got := strings.Join(labels, ", "); got != want {
			t.Errorf("the labels are %s, want %s", got, want)
		}
	}
}
