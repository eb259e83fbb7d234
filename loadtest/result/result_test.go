package result

import (
	"bytes"
	"encoding/csv"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"

	"kith.example/loadtest/exit"
)

// times returns a histogram with one sample for each millisecond in [from, to].
func times(t *testing.T, from, to int64) Histogram {
	h := hdrhistogram.New(1, 60_000_000, 3)
	for ms := from; ms <= to; ms++ {
		if err := h.RecordValue(1000 * ms); err != nil {
			t.Fatal(err)
		}
	}
	return Histogram{h}
}

func run(figures ...Figure) *Result {
	r := &Result{Format: Format, Load: "direct"}
	r.Figures.Row("row", figures...)
	return r
}

func saved(t *testing.T, r *Result) string {
	var text strings.Builder
	if err := WriteJSON(&text, r); err != nil {
		t.Fatal(err)
	}
	return text.String()
}

func read(t *testing.T, text string) (*Result, error) {
	file := filepath.Join(t.TempDir(), "a.json")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return Read(file)
}

func TestHistogram_SavedRunsAddUp(t *testing.T) {
	var sum Histogram
	for _, h := range []Histogram{times(t, 1, 900), times(t, 901, 1000), {}} {
		r := run(Count("sent", "", 1))
		r.Latencies = Latencies{{Histogram: h}}
		got, err := read(t, saved(t, r))
		if err != nil {
			t.Fatal(err)
		}
		sum = sum.Plus(got.Latencies[0].Histogram)
	}
	var all Figures
	all.Latency(Latency{Prefix: "ack_", Histogram: sum})
	for name, want := range map[string]float64{"ack_p50": 500, "ack_p90": 900, "ack_p95": 950, "ack_p99": 990, "ack_p99.9": 999, "ack_max": 1000} {
		if f, _ := all.Find(name); math.Abs(f.Value-want) > want/1000 {
			t.Errorf("%s = %v, want %v", name, f.Value, want)
		}
	}
}

func TestRead_ExplainsInvalidFile(t *testing.T) {
	good := saved(t, run(Count("sent", "", 1)))
	with := func(more string) string { return strings.Replace(good, `"load"`, more+`, "load"`, 1) }
	for text, want := range map[string]string{
		"":                               "is truncated",
		good[:len(good)/2]:               "is truncated",
		good + good:                      "is corrupt",
		"<!doctype html>":                "not a kith load result",
		`{"name": "x"}`:                  "not a kith load result",
		`{"sent": 1, "parameters": {}}`:  "no format version",
		`{"format": 2, "figures": true}`: "has format 2",
		`{"format": 1}`:                  "no metrics",
		with(`"failed": "it died"`):      "failed run and has no metrics: it died",

		with(`"latencies": [{"histogram": [[-1, 5]]}]`):                    "invalid histogram bucket",
		with(`"latencies": [{}` + strings.Repeat(",{}", 100) + `]`):        "at most 50",
		saved(t, run(Count("sent", "", 1), Count("sent", "once more", 2))): `"sent"`,
	} {
		if _, err := read(t, text); exit.Of(err) != exit.Result || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "a.json") {
			t.Errorf("for %.60q the error is %v, want %q with the file's name and its code", text, err, want)
		}
	}
}

func TestRead_StripsControlCharacters(t *testing.T) {
	r := run(Count("sent", "", 1))
	r.Warnings = []string{"\x1b[2J\u009b\r\\new"}
	if got, err := read(t, saved(t, r)); err != nil || got.Warnings[0] != ` [2J  \new` {
		t.Errorf("the result is %+v, %v; want a warning without control characters", got, err)
	}
}

func TestChange_VerdictUsesDirectionAndSize(t *testing.T) {
	cost := func(v float64) Figure { return Cost("x", "", v, Milliseconds) }
	for _, c := range []struct {
		a, b Figure
		want string
	}{
		{cost(10), cost(8), "-20.0 % better"},
		{cost(10), cost(30), "3× worse"},
		{cost(10), cost(10.4), "+4.0 % "},
		{cost(-10), cost(-5), "+50.0 % worse"},
		{cost(0), cost(0), "0 % "},
		{Gain("x", "", 10, PerSecond), Gain("x", "", 8, PerSecond), "-20.0 % worse"},
		{Count("x", "", 10), Count("x", "", 15), "+50.0 % "},
		{Faults("x", 0), Faults("x", 1), "from 0 worse"},
		{Faults("x", 100), Faults("x", 101), "+1.0 % worse"},
		{cost(10), Cost("x", "", 1, Seconds), " "},
	} {
		change := Compare("a", run(c.a), "b", run(c.b)).Changes[0]
		if got := change.Size() + " " + change.Verdict(); got != c.want {
			t.Errorf("from %s to %s is %q, want %q", c.a.Text(), c.b.Text(), got, c.want)
		}
	}
}

func TestDiff_ListsDifferentSettings(t *testing.T) {
	a, b := run(Count("old", "", 1)), run(Count("new", "", 2))
	a.Settings = []Setting{{"users", "4"}, {"size", "9"}}
	b.Settings = []Setting{{"users", "8"}, {"size", "9"}, {"rate", "5"}}
	a.Environment = []Setting{{"GOGC", "50"}}
	b.Load = "group"
	b.Warnings = []string{"It was busy."}
	var text strings.Builder
	if err := Compare("a", a, "b", b).WriteTable(&text, false); err != nil {
		t.Fatal(err)
	}
	got := strings.Join(strings.Fields(text.String()), " ")
	for _, want := range []string{
		"old 1 – new – 2", "differ: users: 4 → 8 rate: – → 5 The", "GOGC: 50 → –",
		"different workloads (direct and group)", "B: It was busy.",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("the diff is\n%s\nwant %q in it", &text, want)
		}
	}
}

func TestCSV_HasExactNumbersAndNoFormulas(t *testing.T) {
	r := run(Cost("memory", "", 123456789, Bytes), Cost("unknown", "", math.NaN(), Bytes))
	r.Settings = []Setting{{"scenario", "=1+1"}}
	r.Series = []Series{{Name: "rate", Unit: PerSecond, Points: [][2]float64{{1, 2.5}}}}
	var text bytes.Buffer
	if err := r.WriteCSV(&text); err != nil {
		t.Fatal(err)
	}
	want := [][]string{
		{"kind", "name", "second", "value", "unit", "better"}, {"figure", "memory", "", "123456789", "B", "lower"},
		{"parameter", "load", "", "direct", "", ""}, {"parameter", "scenario", "", "'=1+1", "", ""}, {"series", "rate", "1", "2.5", "/s", ""},
	}
	if got, err := csv.NewReader(&text).ReadAll(); err != nil || !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("the lines are %q, %v; want %q", got, err, want)
	}
}

func TestUnit_FormatIsShortAndKeepsMagnitude(t *testing.T) {
	for want, got := range map[string]string{
		"1,234,568/s": PerSecond.Format(1234567.8), "12.3 µs": Microseconds.Format(12.345), "0.08 cores": Cores.Format(0.08),
		"-1.50 KiB": Bytes.Format(-1536), "3 GiB/s": BytesPerSecond.Format(3 << 30), "0": Things.Format(1e-9), "100": Things.Format(100),
	} {
		if got != want {
			t.Errorf("the text is %q, want %q", got, want)
		}
	}
}
