package monitor

import (
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	dto "github.com/prometheus/client_model/go"
)

// snapshot holds the metrics at one moment, or the difference between two moments.
type snapshot struct {
	at         time.Time
	seconds    float64                // the interval's length, for a difference
	gauges     map[string]float64     // by name, summed over labels
	counters   map[string]float64     // by name, summed over labels
	histograms map[string]histogram   // unlabeled histograms only
	methods    map[string]methodCalls // called methods only; socket and HTTP calls combined
}

// methodCalls counts and times the calls of one method.
type methodCalls struct {
	took        histogram
	ok, refused float64
}

// A histogram maps each bucket's upper bound, in seconds, to its noncumulative count.
type histogram map[float64]float64

// Per-method metrics. All have a "method" label, and the counters also have a "code" label.
const (
	socketCalls   = "kith_gateway_rpc_total"
	socketSeconds = "kith_gateway_rpc_seconds"
	httpCalls     = "kith_http_requests_total"
	httpSeconds   = "kith_http_request_seconds"
)

// fileProblems is not summed over labels. A snapshot stores it under "<metric name> <problem>".
const fileProblems = "kith_files_problems_total"

// relayDrops is stored both as a sum and under "<metric name> <reason>".
const relayDrops = "kith_relay_dropped_packets_total"

func read(families []*dto.MetricFamily, at time.Time) snapshot {
	r := snapshot{at: at, gauges: map[string]float64{}, counters: map[string]float64{}, histograms: map[string]histogram{}, methods: map[string]methodCalls{}}
	for _, f := range families {
		name := f.GetName()
		for _, m := range f.Metric {
			switch {
			case name == socketCalls, name == socketSeconds, name == httpCalls, name == httpSeconds:
				r.counters[name] = 0 // Record that the metric exists.
				r.addCalls(m)
			case name == fileProblems:
				r.counters[name+" "+label(m, "problem")] = m.Counter.GetValue()
			case name == relayDrops:
				r.counters[name] += m.Counter.GetValue()
				r.counters[name+" "+label(m, "reason")] = m.Counter.GetValue()
			case m.Gauge != nil:
				r.gauges[name] += m.Gauge.GetValue()
			case m.Counter != nil:
				r.counters[name] += m.Counter.GetValue()
			case m.Histogram != nil && len(m.Label) == 0:
				r.histograms[name] = histogramOf(m.Histogram)
				r.counters[name] = m.Histogram.GetSampleSum()
			}
		}
	}
	return r
}

func (snap snapshot) addCalls(m *dto.Metric) {
	method := label(m, "method")
	code := label(m, "code")
	n := m.Counter.GetValue()
	if n == 0 && m.Histogram.GetSampleCount() == 0 || !strings.Contains(method, ".") { // Names without a dot are pages, not methods.
		return
	}
	c := snap.methods[method]
	switch {
	case m.Histogram != nil:
		c.took = c.took.plus(1, histogramOf(m.Histogram))
	case code == "ok" || code == "200":
		c.ok += n
	case code != "204": // 204 is the response to a CORS preflight.
		c.refused += n
	}
	snap.methods[method] = c
}

func label(m *dto.Metric, name string) string {
	for _, l := range m.Label {
		if l.GetName() == name {
			return l.GetValue()
		}
	}
	return ""
}

// since returns the difference between snap and an earlier snapshot. Gauges keep their current values.
func (snap snapshot) since(before snapshot) snapshot {
	d := read(nil, snap.at)
	d.seconds = max(snap.at.Sub(before.at).Seconds(), time.Millisecond.Seconds())
	d.gauges = snap.gauges
	for name, n := range snap.counters {
		d.counters[name] = n - before.counters[name]
	}
	for name, h := range snap.histograms {
		d.histograms[name] = h.plus(-1, before.histograms[name])
	}
	for name, c := range snap.methods {
		was := before.methods[name]
		d.methods[name] = methodCalls{c.took.plus(-1, was.took), c.ok - was.ok, c.refused - was.refused}
	}
	return d
}

func histogramOf(h *dto.Histogram) histogram {
	all := histogram{}
	below := uint64(0)
	for _, b := range h.Bucket {
		all[b.GetUpperBound()] = float64(b.GetCumulativeCount() - below)
		below = b.GetCumulativeCount()
	}
	all[math.Inf(1)] += float64(h.GetSampleCount() - below)
	return all
}

func (h histogram) plus(factor float64, other histogram) histogram {
	sum := histogram{}
	maps.Copy(sum, h)
	for bound, n := range other {
		sum[bound] += factor * n
	}
	return sum
}

// quantileMs estimates a quantile in milliseconds, like Prometheus's histogram_quantile. It returns NaN
// for an empty histogram.
func (h histogram) quantileMs(q float64) float64 {
	rank, lower := 0.0, 0.0
	for _, n := range h {
		rank += q * n
	}
	for _, upper := range slices.Sorted(maps.Keys(h)) {
		switch n := h[upper]; {
		case n == 0 || n < rank:
			rank = rank - n
			lower = upper
		case math.IsInf(upper, 1):
			return 1000 * lower
		default:
			return 1000 * (lower + (upper-lower)*rank/n)
		}
	}
	return math.NaN()
}
