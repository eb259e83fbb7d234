package loadtest

import (
	"context"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/panjf2000/gnet/v2"

	"kith.example/loadtest/machine"
	"kith.example/loadtest/oracle"
	"kith.example/loadtest/result"
)

// allSeries lists the series that a Recorder can produce, in chart order.
var allSeries = []result.Series{
	{Name: "rate", Plot: "Throughput", Label: "acknowledged", Unit: result.PerSecond},
	{Name: "p50", Plot: "Delivery latency", Label: "p50", Unit: result.Milliseconds},
	{Name: "p99", Plot: "Delivery latency", Label: "p99", Unit: result.Milliseconds},
	{Name: "max", Plot: "Delivery latency", Label: "max", Unit: result.Milliseconds},
	{Name: "delivery_rate", Plot: "Deliveries per second", Label: "excluding the sender", Unit: result.PerSecond},
	{Name: "server_cores", Plot: "CPU usage", Label: "server", Unit: result.Cores},
	{Name: "load_cores", Plot: "CPU usage", Label: "load generator", Unit: result.Cores},
	{Name: "machine_cores", Plot: "CPU usage", Label: "whole machine", Unit: result.Cores},
	{Name: "memory", Plot: "Server memory", Label: "resident", Unit: result.Bytes},
	{Name: "heap", Plot: "Server memory", Label: "heap", Unit: result.Bytes},
	{Name: "own_memory", Plot: "Server memory", Label: "including load generator", Unit: result.Bytes},
	{Name: "gc_rate", Plot: "GC cycles per second", Label: "collections", Unit: result.PerSecond},
	{Name: "gc_pause", Plot: "GC pauses", Label: "pause time per second", Unit: result.Milliseconds},
	{Name: "fsync_rate", Plot: "Fsyncs per second", Label: "fsyncs", Unit: result.PerSecond},
	{Name: "fsync_time", Plot: "Fsync latency", Label: "mean", Unit: result.Milliseconds},
	{Name: "calls_waiting", Plot: "Server queue depth", Label: "calls"},
	{Name: "tells_waiting", Plot: "Server queue depth", Label: "tells"},
	{Name: "connections", Plot: "Connections", Label: "open"},
	{Name: "descriptors", Plot: "File descriptors", Label: "share of the limit", Unit: result.Percent},
}

// The metrics that only a Recorder reads.
const (
	metricStart        = "process_start_time_seconds"
	metricGCs          = "go_gc_duration_seconds_count"
	metricGCSeconds    = "go_gc_duration_seconds_sum"
	metricFsyncSeconds = "kith_storage_wal_fsync_seconds_sum"
	metricCalls        = "kith_host_unreleased"
	metricTells        = "kith_host_tells_pending"
	metricConnections  = "kith_gateway_connections"
	metricOpenFiles    = "process_open_fds"
	metricMaxFiles     = "process_max_fds"
)

// metricSample holds values at one moment, by series name. Counters are totals since the process
// started.
type metricSample struct {
	at               time.Time
	gauges, counters map[string]float64
}

// sampler returns a function that calls read and records gauge values and per-second counter rates. It
// skips a point if the read fails or a counter was reset.
func (r *Recorder) sampler(read func(context.Context, []Server, bool) metricSample) func(context.Context) {
	var before metricSample
	return func(ctx context.Context) {
		r.mu.Lock()
		nodes := r.nodes
		scrapes := r.scrapes
		r.mu.Unlock()
		now := read(ctx, nodes, scrapes)
		seconds := now.at.Sub(before.at).Seconds()
		if seconds < sampleEvery.Seconds()/2 { // This tick was queued behind a slow read.
			return
		}
		for name, level := range now.gauges {
			r.add(name, now.at, level)
		}
		for name, count := range now.counters {
			earlier, ok := before.counters[name]
			if !ok || count < earlier {
				continue
			}
			per := seconds
			if name == "fsync_time" {
				per = now.counters["fsync_rate"] - before.counters["fsync_rate"]
			}
			r.add(name, now.at, (count-earlier)/per)
		}
		before = now
	}
}

// readKernel samples CPU and memory from the kernel, at no cost to the server.
func (r *Recorder) readKernel(_ context.Context, nodes []Server, _ bool) metricSample {
	now := metricSample{time.Now(), map[string]float64{}, map[string]float64{}}
	if t, err := machine.ReadTimes(); err == nil {
		now.counters["machine_cores"] = float64(t.Cores)*t.At.Sub(r.began).Seconds() - t.Idle - t.Stolen
	}
	own, err := OwnUsage()
	if err != nil {
		return now
	}
	now.counters["load_cores"] = own.CPU.Seconds()
	if nodes == nil {
		now.gauges["own_memory"] = float64(own.RSS)
	}
	var sum Usage
	for _, n := range nodes {
		n.Internal = ""
		if n.PID == 0 && n.Peer == nil {
			return now
		}
		u, err := n.Usage(context.Background()) // Does not block, since Internal is empty.
		if err != nil {
			return now
		}
		sum = sum.plus(u)
	}
	if sum.RSS > 0 {
		now.counters["server_cores"] = sum.CPU.Seconds()
		now.gauges["memory"] = float64(sum.RSS)
	}
	return now
}

// readMetrics scrapes all nodes and sums their metrics.
func readMetrics(ctx context.Context, nodes []Server, scrapes bool) metricSample {
	sum := map[string]float64{}
	descriptors := 0.0 // the highest share of any node's limit
	for _, n := range nodes {
		if n.Internal == "" || !scrapes {
			return metricSample{at: time.Now()}
		}
		values, err := n.someMetrics(ctx, briefMetrics, 0, metricCPU, metricRSS, metricHeap, metricGCs, metricGCSeconds, metricFsyncs, metricFsyncSeconds,
			metricCalls, metricTells, metricConnections, metricOpenFiles, metricMaxFiles)
		if err != nil {
			return metricSample{at: time.Now()}
		}
		for name, v := range values {
			sum[name] += v
		}
		if limit := values[metricMaxFiles]; limit > 0 {
			descriptors = max(descriptors, values[metricOpenFiles]/limit)
		}
	}
	now := metricSample{time.Now(), map[string]float64{}, map[string]float64{}}
	take := func(into map[string]float64, series, metric string, factor float64) {
		if v, ok := sum[metric]; ok {
			into[series] = v * factor
		}
	}
	if slices.ContainsFunc(nodes, func(n Server) bool { return n.PID == 0 }) {
		take(now.counters, "server_cores", metricCPU, 1)
		take(now.gauges, "memory", metricRSS, 1)
	}
	take(now.counters, "gc_rate", metricGCs, 1)
	take(now.counters, "gc_pause", metricGCSeconds, 1e3)
	take(now.counters, "fsync_rate", metricFsyncs, 1)
	take(now.counters, "fsync_time", metricFsyncSeconds, 1e3)
	take(now.gauges, "heap", metricHeap, 1)
	take(now.gauges, "calls_waiting", metricCalls, 1)
	take(now.gauges, "tells_waiting", metricTells, 1)
	take(now.gauges, "connections", metricConnections, 1)
	if descriptors > 0 {
		now.gauges["descriptors"] = 100 * descriptors
	}
	return now
}

// traffic samples the throughput and latency of a running load.
type traffic struct {
	mu   sync.Mutex // guards load, and prevents waking a closed event loop
	load *load      // nil after the pool closes

	// These are used only on the event loop.
	at     time.Time
	counts oracle.Counts
}

// follow samples l's traffic until its pool closes. Call it after connecting and before sending.
func (r *Recorder) follow(l *load) {
	if r == nil {
		return
	}
	t := &traffic{load: l, at: time.Now()}
	l.pool.closing = func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.load = nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.traffic = t
}

// sampleTraffic schedules a sample on the event loop. It avoids connPool.do, which would consume the
// pool's error.
func (r *Recorder) sampleTraffic(ctx context.Context) {
	r.mu.Lock()
	t := r.traffic
	r.mu.Unlock()
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if l := t.load; l != nil {
		_ = l.pool.loop.Execute(ctx, gnet.RunnableFunc(func(context.Context) error { // The load reports event loop failures.
			t.sample(r, l)
			return nil
		}))
	}
}

func (t *traffic) sample(r *Recorder, l *load) {
	now := time.Now()
	times := l.rules.Times
	seconds := now.Sub(t.at).Seconds()
	if l.over || seconds < sampleEvery.Seconds()/4 {
		return
	}
	counts := l.counts()
	r.add("rate", now, float64(counts.Acked-t.counts.Acked)/seconds)
	r.add("delivery_rate", now, float64(counts.Delivered-t.counts.Delivered)/seconds)
	if lately := (result.Histogram{Histogram: times.Lately}); lately.Count() > 0 {
		r.add("p50", now, lately.Millis(50))
		r.add("p99", now, lately.Millis(99))
		r.add("max", now, lately.Millis(100))
		lately.Reset()
	}
	t.at = now
	t.counts = counts
}

// followAlone records only throughput and latency, for use in a worker. The returned function stops
// recording and returns the series.
func (l *load) followAlone() (end func() []result.Series) {
	r := &Recorder{}
	r.follow(l)
	r.start(r.sampleTraffic)
	return r.end
}

// join merges the series of workers that started at the same time, keeping the seconds that every worker
// sampled. Rates are summed. Percentiles use the slowest worker's value, because exact merging would need
// megabytes of histograms per minute.
func (r *Recorder) join(began time.Time, parts [][]result.Series) {
	if r == nil {
		return
	}
	values := map[string]map[float64][]float64{}
	for _, s := range slices.Concat(parts...) {
		if values[s.Name] == nil {
			values[s.Name] = map[float64][]float64{}
		}
		for _, p := range s.Points {
			second := math.Round(p[0])
			values[s.Name][second] = append(values[s.Name][second], p[1])
		}
	}
	for name, seconds := range values {
		isRate := strings.HasSuffix(name, "rate")
		for _, second := range slices.Sorted(maps.Keys(seconds)) {
			value := 0.0
			for _, v := range seconds[second] {
				value += v
			}
			if !isRate {
				value = slices.Max(seconds[second])
			}
			if len(values["rate"][second]) == len(parts) {
				r.add(name, began.Add(time.Duration(second)*time.Second), value)
			}
		}
		r.mu.Lock()
		if s := r.series[name]; s != nil && !isRate && name != "max" {
			s.Label = " of the slowest process"
		}
		r.mu.Unlock()
	}
}
