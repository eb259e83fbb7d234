// Package monitor derives a server's current state, its history and the causes of slow messages
// from its metrics. The console and `kith top` display the results. grafana.json and alerts.yml
// offer the same for Prometheus.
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

	"kith/actors/entity"
	"kith/storage/keyfile"
)

const (
	// every is the time between two readings.
	every = 10 * time.Second
	// maxPoints bounds the points of a span. 360: a chart is about twice as many pixels wide.
	maxPoints = 360
	// recentSnapshots is how many readings "now" goes back: 20 to 30 seconds.
	recentSnapshots = 3
	// keepEvery is how many readings a crash may lose, five minutes. hourSnapshots of these are an hour.
	keepEvery, hourSnapshots = 30, 12
	// maxMarks bounds the marks. 1,000: a month with a backup each hour.
	maxMarks = 1000
)

// spans have the time between two points of each chart.
var spans = map[string]time.Duration{"hour": every, "day": 24 * every, "month": 30 * 24 * every}

// A Point has the figures of the time since the one before it.
type Point struct {
	At      time.Time `json:"at"`
	Figures Stats     `json:"figures"`
}

// A Mark is something that may explain a chart.
type Mark struct {
	At     time.Time `json:"at"`
	What   string    `json:"what"`
	Name   string    `json:"name"` // of the version or the backup
	TookMs int64     `json:"took_ms,omitempty"`
}

// What a Mark can be.
const Start, Backup = "start", "backup"

// history is the chart data that survives a restart. It contains no personal data.
type history struct {
	Points map[string][]Point `json:"points"` // by span, the oldest first
	Marks  []Mark             `json:"marks"`
}

// A Monitor reads the metrics of its server. It is safe for concurrent use.
type Monitor struct {
	metrics prometheus.Gatherer
	path    string
	log     *slog.Logger
	now     func() time.Time // time.Now, except in tests
	marked  chan struct{}    // there is a mark to save

	mu           sync.Mutex // guards what is below
	history      history
	began        map[string]snapshot // by span: where its next point begins
	recent, hour []snapshot          // the oldest first; never empty
	snapshots    int
}

// Open returns a Monitor with the past that a file has. Without one that it can read, the charts begin now.
func Open(path string, metrics prometheus.Gatherer, log *slog.Logger, now func() time.Time) *Monitor {
	m := &Monitor{metrics: metrics, path: path, log: log, now: now, marked: make(chan struct{}, 1), began: map[string]snapshot{}}
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &m.history)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("the earlier figures cannot be read, so the charts begin now", "file", path, "error", err)
	}
	if err != nil || m.history.Points == nil {
		m.history = history{Points: map[string][]Point{}}
	}
	first := m.read()
	m.recent, m.hour = []snapshot{first}, []snapshot{first}
	for span := range spans {
		m.began[span] = first
	}
	return m
}

// Run takes readings until stop is closed.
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

// Mark notes that something has happened now.
func (m *Monitor) Mark(what, name string, took time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.history.Marks = appendBounded(m.history.Marks, Mark{m.now().UTC(), what, name, took.Milliseconds()}, maxMarks)
	select {
	case m.marked <- struct{}{}:
	default:
	}
}

// Marks returns all marks, the oldest first.
func (m *Monitor) Marks() []Mark {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.history.Marks)
}

// A Report says how a server is.
type Report struct {
	At       time.Time `json:"at"`
	Notices  []Notice  `json:"notices"`
	Now      Stats     `json:"now"` // of the last half minute
	BudgetMs int       `json:"budget_ms"`
	Methods  []Method  `json:"methods"` // with a chart of the last hour, otherwise of the last half minute
	Chart    *Chart    `json:"chart,omitempty"`
}

// A Chart has the figures of a span, up to now. It has no points where the server did not run.
type Chart struct {
	From        time.Time `json:"from"`
	StepSeconds float64   `json:"step_seconds"`
	Points      []Point   `json:"points"`
	Marks       []Mark    `json:"marks"`
}

// Report reads the metrics now. Without a span it has no chart.
func (m *Monitor) Report(span string) (Report, error) {
	if span != "" && spans[span] == 0 {
		return Report{}, entity.Errorf(entity.Invalid, "span must be hour, day or month")
	}
	r := m.read()
	m.mu.Lock()
	defer m.mu.Unlock()
	lately := r.since(m.recent[0])
	now, gone := lately.stats()
	report := Report{At: r.at.UTC(), Now: now, BudgetMs: BudgetMs, Notices: append([]Notice{}, now.notices()...), Methods: lately.slowest()}
	if now[SendMs] > BudgetMs { // Then the first notice says why.
		report.Notices[0].Since = m.slowSince()
	}
	report.Notices = append(report.Notices, r.since(m.hour[0]).fileNotices()...)
	for _, metric := range gone {
		report.Notices = append(report.Notices, Notice{What: "A metric is missing", Why: "The server does not report " + metric + ", so the figures that need it are empty."})
	}
	if span != "" {
		report.Methods, report.Chart = r.since(m.hour[0]).slowest(), m.chart(span, r)
	}
	return report, nil
}

// slowSince returns the first slow point after the last quick one. m.mu is held.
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

// chart leaves out what a clock has written that was ahead. m.mu is held.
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
	families, _ := m.metrics.Gather() // What has failed is missing, and reported as that.
	return read(families, m.now())
}

// sample takes a reading, and reports whether it is time to save. The last one ends a point of each span.
func (m *Monitor) sample(last bool) (due bool) {
	r := m.read()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.snapshots++
	for span, step := range spans {
		if last || m.snapshots%int(step/every) == 0 {
			m.history.Points[span], m.began[span] = appendBounded(m.history.Points[span], r.point(m.began[span]), maxPoints), r
		}
	}
	m.recent = appendBounded(m.recent, r, recentSnapshots)
	if due = m.snapshots%keepEvery == 0; due {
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
		m.log.Warn("the figures cannot be saved, so a restart empties the charts", "error", err)
	}
}

// appendBounded appends an item, and keeps the last ones.
func appendBounded[T any](all []T, item T, most int) []T {
	return append(all[max(0, len(all)-most+1):], item)
}
