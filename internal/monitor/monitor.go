// Package monitor uses a server's metrics to report its health, keep a history and diagnose slow messages.
// The console and `kith top` display the results. grafana.json and alerts.yml provide the equivalent for
// Prometheus.
package monitor

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/entity"
	"kith.example/storage/keyfile"
)

const (
	// every is the sampling interval.
	every = 10 * time.Second
	// maxPoints limits the points per chart, giving about one point per two pixels.
	maxPoints = 360
	// recentSnapshots is the number of samples behind the current statistics, which cover 20 to 30
	// seconds.
	recentSnapshots = 3
	// The history is saved every keepEvery samples (5 minutes), and hourSnapshots such intervals make an
	// hour.
	keepEvery, hourSnapshots = 30, 12
	// maxMarks limits the retained marks. It allows for a month of hourly backups.
	maxMarks = 1000
)

// spans maps each chart's time range to the interval between its points.
var spans = map[string]time.Duration{"hour": every, "day": 24 * every, "month": 30 * 24 * every}

// A Point holds the statistics for the interval since the previous point.
type Point struct {
	At      time.Time `json:"at"`
	Figures Stats     `json:"figures"`
}

// A Mark is a chart annotation for a server start or a backup.
type Mark struct {
	At     time.Time `json:"at"`
	What   string    `json:"what"`
	Name   string    `json:"name"` // server version or backup name
	TookMs int64     `json:"took_ms,omitempty"`
}

// Values of Mark.What.
const Start, Backup = "start", "backup"

// history is the chart data that survives a restart. It contains no personal data. The server keeps it, because
// a page would start collecting only after an incident.
type history struct {
	Points map[string][]Point `json:"points"` // by span, oldest first
	Marks  []Mark             `json:"marks"`
}

// A Monitor samples a server's metrics and keeps their history. It is safe for concurrent use.
type Monitor struct {
	metrics prometheus.Gatherer
	path    string
	log     *slog.Logger
	now     func() time.Time // time.Now, except in tests
	marked  chan struct{}    // signals that a new mark needs saving

	mu           sync.Mutex // guards the fields below
	history      history
	began        map[string]snapshot // the start of each span's next point
	recent, hour []snapshot          // oldest first; never empty
	snapshots    int
	latest       Stats // replaced by each sample, and never modified
}

// Open returns a Monitor with the history saved at path. If the file is missing or unreadable, the history
// starts empty.
func Open(path string, metrics prometheus.Gatherer, log *slog.Logger, now func() time.Time) *Monitor {
	m := &Monitor{metrics: metrics, path: path, log: log, now: now, marked: make(chan struct{}, 1), began: map[string]snapshot{}}
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &m.history)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("failed to load metric history; starting with empty charts", "file", path, "error", err)
	}
	if err != nil || m.history.Points == nil {
		m.history = history{Points: map[string][]Point{}}
	}
	first := m.read()
	m.recent, m.hour = []snapshot{first}, []snapshot{first}
	m.latest, _ = first.since(first).stats()
	for span := range spans {
		m.began[span] = first
	}
	return m
}

// Run samples the metrics until stop is closed.
func (m *Monitor) Run(stop <-chan struct{}) {
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		select {
		case <-stop:
			m.sample(true)
			m.save()
			return
		case <-m.marked:
			m.save()
		case <-tick.C:
			if m.sample(false) {
				m.save()
			}
		}
	}
}

// Mark adds a chart annotation at the current time.
func (m *Monitor) Mark(what, name string, took time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.history.Marks = appendBounded(m.history.Marks, Mark{m.now().UTC(), what, name, took.Milliseconds()}, maxMarks)
	select {
	case m.marked <- struct{}{}:
	default:
	}
}

// Marks returns all marks, oldest first.
func (m *Monitor) Marks() []Mark {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.history.Marks)
}

// Latest returns the statistics for the 30 seconds before the last sample. Unlike Report, it gathers no
// metrics, so it is cheap. The caller must not modify the result.
func (m *Monitor) Latest() Stats {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.latest
}

// A Report summarizes a server's health.
type Report struct {
	At       time.Time `json:"at"`
	Notices  []Notice  `json:"notices"`
	Now      Stats     `json:"now"` // covers the last 30 seconds
	BudgetMs int       `json:"budget_ms"`
	Methods  []Method  `json:"methods"` // covers the last hour if Chart is set, otherwise the last 30 seconds
	Chart    *Chart    `json:"chart,omitempty"`
}

// A Chart is a time series that ends now. It has gaps where the server was not running.
type Chart struct {
	From        time.Time `json:"from"`
	StepSeconds float64   `json:"step_seconds"`
	Points      []Point   `json:"points"`
	Marks       []Mark    `json:"marks"`
}

// Report returns the server's current health. span is "hour", "day" or "month" to include a chart, or ""
// to omit it.
func (m *Monitor) Report(span string) (Report, error) {
	if span != "" && spans[span] == 0 {
		return Report{}, entity.ErrFieldInvalid.With("span", "must be hour, day or month")
	}
	r := m.read()
	m.mu.Lock()
	defer m.mu.Unlock()
	lately := r.since(m.recent[0])
	now, gone := lately.stats()
	report := Report{At: r.at.UTC(), Now: now, BudgetMs: BudgetMs, Notices: append([]Notice{}, now.notices()...), Methods: lately.slowest()}
	if now[SendMs] > BudgetMs { // The first notice explains the slowness.
		report.Notices[0].Since = m.slowSince()
	}
	hour := r.since(m.hour[0])
	report.Notices = append(report.Notices, slices.Concat(hour.fileNotices(), hour.relayNotices())...)
	for _, metric := range gone {
		report.Notices = append(report.Notices, Notice{
			What: "A metric is missing",
			Why:  "The server does not report " + metric + ", so statistics that depend on it are unavailable.",
		})
	}
	if span != "" {
		report.Methods = hour.slowest()
		report.Chart = m.chart(span, r)
	}
	return report, nil
}

// slowSince returns when the current period of high latency started. The caller must hold m.mu.
func (m *Monitor) slowSince() (since time.Time) {
	for _, p := range slices.Backward(m.history.Points["hour"]) {
		if took, any := p.Figures[SendMs]; took > BudgetMs {
			since = p.At
		} else if any {
			break
		}
	}
	return since
}

// chart builds the chart for span, skipping future points recorded while the clock was wrong. The caller
// must hold m.mu.
func (m *Monitor) chart(span string, r snapshot) *Chart {
	c := &Chart{From: r.at.Add(-maxPoints * spans[span]).UTC(), StepSeconds: spans[span].Seconds()}
	outside := func(at time.Time) bool { return at.Before(c.From) || at.After(r.at) }
	c.Points = slices.DeleteFunc(append([]Point{}, m.history.Points[span]...), func(p Point) bool { return outside(p.At) })
	c.Marks = slices.DeleteFunc(append([]Mark{}, m.history.Marks...), func(k Mark) bool { return outside(k.At) })
	slices.SortStableFunc(c.Points, func(a, b Point) int { return a.At.Compare(b.At) })
	if r.at.Sub(m.began[span].at) > every/2 {
		c.Points = append(c.Points, r.point(m.began[span]))
	}
	return c
}

func (snap snapshot) point(began snapshot) Point {
	figures, _ := snap.since(began).stats()
	return Point{snap.at.UTC(), figures}
}

func (m *Monitor) read() snapshot {
	families, _ := m.metrics.Gather() // Metrics that fail to gather are reported as missing.
	return read(families, m.now())
}

// sample records a snapshot and reports whether the history is due to be saved. If last is set, it also
// completes the current point of every span.
func (m *Monitor) sample(last bool) (due bool) {
	r := m.read()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.snapshots++
	for span, step := range spans {
		if last || m.snapshots%int(step/every) == 0 {
			m.history.Points[span] = appendBounded(m.history.Points[span], r.point(m.began[span]), maxPoints)
			m.began[span] = r
		}
	}
	m.latest, _ = r.since(m.recent[0]).stats()
	m.recent = appendBounded(m.recent, r, recentSnapshots)
	due = m.snapshots%keepEvery == 0
	if due {
		m.hour = appendBounded(m.hour, r, hourSnapshots)
	}
	return due
}

func (m *Monitor) save() {
	m.mu.Lock()
	text, err := json.Marshal(m.history)
	m.mu.Unlock()
	if err == nil {
		err = keyfile.Replace(m.path, text)
	}
	if err != nil {
		m.log.Warn("failed to save metric history", "error", err)
	}
}

// appendBounded appends item, dropping the oldest items so that the length does not exceed most.
func appendBounded[T any](all []T, item T, most int) []T {
	return append(all[max(0, len(all)-most+1):], item)
}
