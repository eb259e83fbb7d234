package monitor

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// server is a Monitor with a few of a real server's metrics and a manual clock.
type server struct {
	*Monitor
	t        *testing.T
	time     time.Time
	registry *prometheus.Registry
	sessions prometheus.Gauge
	calls    *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
}

func start(t *testing.T, path string, at time.Time) *server {
	s := &server{t: t, time: at, registry: prometheus.NewRegistry()}
	with := promauto.With(s.registry)
	s.sessions = with.NewGauge(prometheus.GaugeOpts{Name: "kith_gateway_sessions"})
	s.calls = with.NewCounterVec(prometheus.CounterOpts{Name: socketCalls}, []string{"method", "code"})
	s.seconds = with.NewHistogramVec(prometheus.HistogramOpts{Name: socketSeconds, Buckets: []float64{.001, .002, .1, .2}}, []string{"method"})
	s.Monitor = Open(path, s.registry, slog.New(slog.DiscardHandler), func() time.Time { return s.time })
	s.Mark(Start, "1.0", 0)
	return s
}

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// run sends a message each second.
func (s *server) run(d time.Duration, took float64) {
	for range d / every {
		for range every / time.Second {
			s.calls.WithLabelValues(sendMethod, "ok").Inc()
			s.seconds.WithLabelValues(sendMethod).Observe(took)
		}
		s.time = s.time.Add(every)
		s.sample(false)
	}
}

func (s *server) report(span string) Report {
	r, err := s.Report(span)
	if err != nil {
		s.t.Fatal(err)
	}
	return r
}

func TestReport_SlowPeriodRemainsOnlyInChart(t *testing.T) {
	s := start(t, "", noon)
	s.run(time.Minute, .15)
	s.run(time.Minute, .0015)
	r := s.report("hour")
	got := fmt.Sprint(r.Now[Messages], r.Now[SendMs], r.Chart.Points[0].Figures[SendMs], r.Methods)
	if want := "1 1.99 199 [{Messages.Send 120 0 2 198}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	s.run(2*time.Hour, .0015)
	r = s.report("hour")
	if r.Methods[0].P99Ms > 2 || len(s.history.Points["hour"]) != maxPoints || len(r.Chart.Marks) != 0 {
		t.Errorf("two hours later: %v, %d points, marks %v", r.Methods, len(s.history.Points["hour"]), r.Chart.Marks)
	}
	if day := s.report("day").Chart; day.Points[0].Figures[SendMs] < 100 || len(day.Marks) != 1 {
		t.Errorf("the day begins with %v and has the marks %v", day.Points[0], day.Marks)
	}
}

func TestChart_SurvivesRestartAndCorruptFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "figures")
	stopped := make(chan struct{})
	close(stopped)
	s := start(t, path, noon)
	s.run(time.Minute, .001)
	s.Run(stopped)
	want := func(at time.Time, points, marks int) {
		t.Helper()
		s := start(t, path, at)
		s.run(every, .001)
		if c := s.report("month").Chart; len(c.Points) != points || len(c.Marks) != marks {
			t.Errorf("%d points and %d marks, want %d and %d", len(c.Points), len(c.Marks), points, marks)
		}
	}
	want(noon.Add(time.Hour), 2, 2)
	want(noon.Add(-time.Hour), 1, 1) // The clock is set back.
	for _, text := range []string{"", "null", `{"points":{"month":[{"at":"2026`} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		want(noon, 1, 1)
	}
}

func TestReport_MissingMetricIsNotZero(t *testing.T) {
	s := start(t, "", noon)
	for _, there := range []bool{true, false} {
		r := s.report("")
		if _, known := r.Now[Connected]; known != there || strings.Contains(fmt.Sprint(r.Notices), "kith_gateway_sessions") == there {
			t.Errorf("it is there: %v; figures %v, notices %v", there, r.Now, r.Notices)
		}
		s.registry.Unregister(s.sessions)
	}
}

func TestNotices_ExplainSlowMessages(t *testing.T) {
	for want, f := range map[string]Stats{
		"[]":                  {Messages: 1, Refused: 9, SendMs: 3, DiskMs: 2, CoresUsed: 2, Cores: 2},
		"high disk latency":   {SendMs: 490, DiskMs: 2, DiskWorstMs: 200, CoresUsed: .1, Cores: 2},
		"CPU is saturated":    {SendMs: 90, DiskWorstMs: 30, CoresUsed: 1.9, Cores: 2},
		"other programs are":  {SendMs: 90, DiskWorstMs: 30, CoresUsed: .3, Cores: 2, CoresIdle: .01},
		"cannot keep up":      {SendMs: 900, DiskWorstMs: 800, Stalls: 1},
		"look healthy":        {SendMs: 300, DiskWorstMs: 1, CoresUsed: .1, Cores: 2},
		"is not responding":   {DiskHangsMs: 9000}, // No send has completed, so there is no latency measurement.
		"The last 6 messages": {Refused: 6, SendMs: 4},
		"rejected 7 calls":    {Overloaded: 7},
	} {
		if got := f.notices(); len(got) > 1 || !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%v: %v, want %q", f, got, want)
		}
	}
}

func TestQuantile_OverflowReturnsLastBound(t *testing.T) {
	if got := (histogram{1: 0, 5: 0, math.Inf(1): 3}).quantileMs(.99); got != 5000 {
		t.Errorf("p99 = %v, want 5000", got)
	}
}

func TestLog_IsBounded(t *testing.T) {
	var l Log
	for size, want := range map[int]int{1: maxLogLines, maxLogBytes / 64: 64} {
		for i := range 2 * maxLogLines {
			fmt.Fprintf(&l, "time,%*d", size, i)
		}
		if got := len(l.Lines()); got != want {
			t.Errorf("%d lines of %d bytes, want %d", got, size, want)
		}
	}
}

func TestLog_CollapsesRepeatedLines(t *testing.T) {
	var l Log
	log := slog.New(slog.NewJSONHandler(&l, nil))
	log.Info("started")
	for range 2000 {
		log.Error("again")
	}
	if text, err := json.Marshal(l.Lines()); err != nil || !regexp.MustCompile(`started.*"times":2000,[^{]*again"}]`).Match(text) {
		t.Errorf("%.300s, %v", text, err)
	}
}

func TestNotices_ReportStartOfSlowPeriod(t *testing.T) {
	s := start(t, "", noon)
	for _, took := range []float64{.15, .001, .15} {
		s.run(5*time.Minute, took)
	}
	if got, want := s.report("").Notices[0].Since, noon.Add(10*time.Minute+every); !got.Equal(want) {
		t.Errorf("since %v, want %v", got, want)
	}
}

func TestNotices_FileProblemLastsOneHour(t *testing.T) {
	s := start(t, "", noon)
	problems := promauto.With(s.registry).NewCounterVec(prometheus.CounterOpts{Name: fileProblems}, []string{"problem"})
	others := len(s.report("").Notices)
	for _, problem := range []string{"false_type", "store_down", "disk_full", "object_lost", "scanner_down"} {
		problems.WithLabelValues(problem).Inc()
	}
	if got := len(s.report("").Notices) - others; got != 4 {
		t.Errorf("%d more notices, want 4", got)
	}
	s.run(50*time.Minute, .0015)
	if !strings.Contains(fmt.Sprint(s.report("").Notices), "A file is missing") {
		t.Error("after 50 minutes there is no notice")
	}
	s.run(20*time.Minute, .0015)
	if strings.Contains(fmt.Sprint(s.report("").Notices), "A file is missing") {
		t.Error("after 70 minutes there is still a notice")
	}
}

func TestReport_RelayWarnsOnlyAtBandwidthLimit(t *testing.T) {
	s := start(t, "", noon)
	wantWarning := func(when string, want bool) {
		if notices := fmt.Sprint(s.report("").Notices); strings.Contains(notices, "relay") != want {
			t.Errorf("%s: notices = %s, want a relay warning: %v", when, notices, want)
		}
	}
	wantWarning("without a relay", false)
	dropped := promauto.With(s.registry).NewCounterVec(prometheus.CounterOpts{Name: relayDrops}, []string{"reason"})
	dropped.WithLabelValues("no_peer").Inc()
	s.run(time.Minute, .001)
	wantWarning("after a packet to a departed peer", false)
	dropped.WithLabelValues("max_mbit").Inc()
	s.run(time.Minute, .001)
	wantWarning("at the limit", true)
}
