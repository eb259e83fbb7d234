package htmlreport

import (
	"encoding/base64"
	"encoding/xml"
	"errors"
	"regexp"
	"strings"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"

	"kith.example/loadtest/result"
)

// run returns a result with text in its string fields.
func run(t *testing.T, text string) *result.Result {
	h := hdrhistogram.New(1, 60_000_000, 3)
	if err := errors.Join(h.RecordValues(1000, 980), h.RecordValues(2000, 20)); err != nil {
		t.Fatal(err)
	}
	settings := []result.Setting{{Name: text, Value: text}, {Name: "kith", Value: text}}
	r := &result.Result{Load: text, Record: result.Record{
		Checked: []string{text}, Warnings: []string{text}, Settings: settings, Environment: settings,
		Phases:    []result.Phase{{Name: text, To: 2}, {Name: result.Measuring, From: 2, To: 4}},
		Series:    []result.Series{{Name: text, Plot: text, Label: text, Unit: result.Unit(text), Points: [][2]float64{{1, 5}, {3, 6}, {4, 7}}}},
		Latencies: result.Latencies{{Row: text, Histogram: result.Histogram{Histogram: h}}},
	}}
	r.Figures.Row(text, result.Gain(text, text, 4321, result.Unit(text)).AsHeadline(text))
	return r
}

func TestWrite_IsSelfContainedAndEscaped(t *testing.T) {
	r := run(t, `"><script src=//evil></script>`)
	var one, two strings.Builder
	if err := errors.Join(Write(&one, r), WriteDiff(&two, result.Compare(r.Load, r, r.Load, r))); err != nil {
		t.Fatal(err)
	}
	for _, page := range []string{one.String(), two.String()} {
		if found := regexp.MustCompile(`<script|<img|url\(|@import|href="[^d]|ZgotmplZ`).FindString(page); found != "" || !strings.Contains(page, "4,321") {
			t.Errorf("the page has %q, or lacks its figure", found)
		}
	}
}

func TestWrite_PlotsCanBeSavedWithContext(t *testing.T) {
	var page strings.Builder
	if err := Write(&page, run(t, "mine")); err != nil {
		t.Fatal(err)
	}
	links := regexp.MustCompile(`download="[a-z-]+\.svg" href="data:image/svg\+xml;base64,([^"]+)"`).FindAllStringSubmatch(
		strings.ReplaceAll(page.String(), "&#43;", "+"),
		-1,
	)
	if len(links) != 2 {
		t.Fatalf("%d plots can be saved, want 2", len(links))
	}
	for i, want := range []string{">2 ms</text>", ">measuring</text>"} {
		svg, err := base64.StdEncoding.DecodeString(links[i][1])
		if err = errors.Join(err, xml.Unmarshal(svg, new(struct{}))); err != nil ||
			!strings.Contains(string(svg), "kith load mine") || !strings.Contains(string(svg), want) {
			t.Errorf("the plot is %s, %v; want its load and %s", svg, err, want)
		}
	}
}

func TestWrite_StartsWithVerdict(t *testing.T) {
	r := run(t, "mine")
	r.Missed = "too slow"
	r.Objectives = []result.Objective{{Figure: "p99", Target: "< 50 ms", Result: "62 ms"}}
	var page strings.Builder
	want := regexp.MustCompile(`(?s)<main>\s*<section class="verdict bad".*FAILED.*p99.*&lt; 50 ms.*62 ms.*Checked`)
	if err := Write(&page, r); err != nil || !want.MatchString(page.String()) {
		t.Errorf("the page does not match %s: %v", want, err)
	}
}
