package storage

import (
	"log/slog"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

// metrics are the metrics that this package counts itself. Pebble's own metrics are
// read on demand.
type metrics struct {
	commits          prometheus.Counter
	rows             prometheus.Histogram
	seconds          prometheus.Histogram
	stalls           prometheus.Counter
	stalled          prometheus.Gauge
	slow             prometheus.Counter
	lowSpace         prometheus.Counter
	backgroundErrors prometheus.Counter
	corruptions      prometheus.Counter
	misuses          prometheus.Counter
}

func newMetrics() *metrics {
	counter := func(name, help string) prometheus.Counter {
		return prometheus.NewCounter(prometheus.CounterOpts{Name: "kith_storage_" + name, Help: help})
	}
	return &metrics{
		commits: counter("commits_total", "Completed group commits."),
		rows: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "kith_storage_group_rows", Help: "Rows written per group commit.",
			Buckets: prometheus.ExponentialBuckets(1, 2, 14), // 1 to 8192
		}),
		seconds: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "kith_storage_commit_seconds", Help: "Duration of group commits.",
			Buckets: prometheus.ExponentialBuckets(50e-6, 2, 18), // 50 µs to 6.5 s
		}),
		stalls: counter("write_stalls_total", "Write stalls caused by pending flushes or compactions."),
		stalled: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "kith_storage_write_stalled", Help: "1 while writes are stalled by pending flushes or compactions.",
		}),
		slow:             counter("disk_slow_total", "Disk operations that took at least 5 seconds."),
		lowSpace:         counter("low_space_events_total", "Low disk space events reported by Pebble."),
		backgroundErrors: counter("background_errors_total", "Flushes and compactions that failed."),
		corruptions:      counter("corruptions_total", "Reads of corrupted blocks."),
		misuses:          counter("misuses_total", "Possible API misuses reported by Pebble."),
	}
}

// committed records a committed group.
func (m *metrics) committed(rows int, took time.Duration) {
	m.commits.Inc()
	m.rows.Observe(float64(rows))
	m.seconds.Observe(took.Seconds())
}

func (m *metrics) own() []prometheus.Collector {
	return []prometheus.Collector{
		m.commits, m.rows, m.seconds, m.stalls, m.stalled, m.slow, m.lowSpace,
		m.backgroundErrors, m.corruptions, m.misuses,
	}
}

// listener converts Pebble's events to metrics, log lines and faults.
func (d *DB) listener() *pebble.EventListener {
	return &pebble.EventListener{
		BackgroundError: d.backgroundError,
		DataCorruption:  func(info pebble.DataCorruptionInfo) { d.reportDamage(info.Path, info.Details) },
		WriteStallBegin: func(info pebble.WriteStallBeginInfo) {
			d.metrics.stalls.Inc()
			d.metrics.stalled.Set(1)
			d.log.Warn("write stall; waiting for flushes or compactions", "reason", info.Reason)
		},
		WriteStallEnd: func() { d.metrics.stalled.Set(0) },
		DiskSlow: func(info pebble.DiskSlowInfo) {
			// This runs on the goroutine that monitors the disk, which must not block.
			// So the log line is written by another goroutine.
			d.metrics.slow.Inc()
			go d.log.Warn("slow disk operation", slog.Duration("for", info.Duration), slog.String("file", info.Path))
		},
		LowDiskSpace: func(info pebble.LowDiskSpaceInfo) {
			d.metrics.lowSpace.Inc()
			d.log.Warn("low disk space", "free_bytes", info.AvailBytes, "below_percent", info.PercentThreshold)
		},
		PossibleAPIMisuse: func(info pebble.PossibleAPIMisuseInfo) {
			d.metrics.misuses.Inc()
			d.log.Error("possible misuse of the Pebble API", "kind", info.Kind.String())
		},
	}
}

// pebbleMetric is one of Pebble's metrics.
type pebbleMetric struct {
	desc *prometheus.Desc
	kind prometheus.ValueType
	of   func(*pebble.Metrics) float64
}

func gauge(name, help string, of func(*pebble.Metrics) float64) pebbleMetric {
	return pebbleMetric{prometheus.NewDesc("kith_storage_"+name, help, nil, nil), prometheus.GaugeValue, of}
}

func count(name, help string, of func(*pebble.Metrics) float64) pebbleMetric {
	return pebbleMetric{prometheus.NewDesc("kith_storage_"+name, help, nil, nil), prometheus.CounterValue, of}
}

var pebbleMetrics = []pebbleMetric{
	count("flushes_total", "Memtables flushed.", func(m *pebble.Metrics) float64 { return float64(m.Flush.Count) }),
	count("compactions_total", "Completed compactions.", func(m *pebble.Metrics) float64 { return float64(m.Compact.Count) }),
	count("compaction_seconds_total", "Time spent in compactions.", func(m *pebble.Metrics) float64 { return m.Compact.Duration.Seconds() }),
	count("wal_written_bytes_total", "Bytes written to the write-ahead log.", func(m *pebble.Metrics) float64 { return float64(m.WAL.BytesWritten) }),
	count("cache_hits_total", "Block cache hits.", func(m *pebble.Metrics) float64 { return float64(m.BlockCache.Hits) }),
	count("cache_misses_total", "Block cache misses.", func(m *pebble.Metrics) float64 { return float64(m.BlockCache.Misses) }),
	gauge("cache_bytes", "Memory used by the block cache.", func(m *pebble.Metrics) float64 { return float64(m.BlockCache.Size) }),
	gauge("memtable_bytes", "Memory used by the memtables.", func(m *pebble.Metrics) float64 { return float64(m.MemTable.Size + m.MemTable.ZombieSize) }),
	gauge("compaction_debt_bytes", "Bytes that are waiting to be compacted.", func(m *pebble.Metrics) float64 { return float64(m.Compact.EstimatedDebt) }),
	gauge("read_amplification", "SSTables that a lookup may have to read.", func(m *pebble.Metrics) float64 { return float64(m.ReadAmp()) }),
	gauge("tombstones", "Deletions that compactions have not removed yet.", func(m *pebble.Metrics) float64 { return float64(m.Keys.TombstoneCount) }),
	gauge("snapshots", "Open Pebble snapshots. At least one is always open.", func(m *pebble.Metrics) float64 { return float64(m.Snapshots.Count) }),
	gauge("disk_bytes", "Disk space used by the store.", func(m *pebble.Metrics) float64 {
		return float64(m.DiskSpaceUsage() + max(m.WAL.Size, m.WAL.PhysicalSize) - m.WAL.PhysicalSize) // Pebble omits the growth of the active WAL.
	}),
}

var (
	fsyncDesc   = prometheus.NewDesc("kith_storage_wal_fsync_seconds", "Duration of write-ahead log fsyncs, including fsyncs of the Raft log.", nil, nil)
	runningDesc = prometheus.NewDesc("kith_storage_commit_running_seconds", "Time that the current commit has been running, or 0 if idle.", nil, nil)
	freeDesc    = prometheus.NewDesc("kith_storage_free_bytes", "Free space on the store's disk.", nil, nil)
	badDesc     = prometheus.NewDesc("kith_storage_damaged_files", "Files known to be corrupted.", nil, nil)
	lowDesc     = prometheus.NewDesc("kith_storage_low_space", "1 while free disk space is below the configured minimum.", nil, nil)
)

// Collector returns the store's metrics. Their names begin with kith_storage_.
func (d *DB) Collector() prometheus.Collector { return collector{d} }

type collector struct{ d *DB }

// Describe implements prometheus.Collector.
func (c collector) Describe(to chan<- *prometheus.Desc) {
	for _, m := range c.d.metrics.own() {
		m.Describe(to)
	}
	for _, r := range pebbleMetrics {
		to <- r.desc
	}
	to <- fsyncDesc
	to <- runningDesc
	to <- freeDesc
	to <- lowDesc
	to <- badDesc
}

// Collect implements prometheus.Collector. For a closed store it returns only the
// metrics that this package counts itself.
func (c collector) Collect(to chan<- prometheus.Metric) {
	for _, m := range c.d.metrics.own() {
		m.Collect(to)
	}
	m := c.d.pebbleMetrics()
	if m == nil {
		return
	}
	for _, r := range pebbleMetrics {
		to <- prometheus.MustNewConstMetric(r.desc, r.kind, r.of(m))
	}
	to <- fsyncs(c.d.fsyncTimes(m)...)
	to <- prometheus.MustNewConstMetric(freeDesc, prometheus.GaugeValue, float64(c.d.freeBytes.Load()))
	running := time.Duration(0)
	if began := c.d.commitBegan.Load(); began != 0 {
		running = time.Since(c.d.opened) - time.Duration(began)
	}
	to <- prometheus.MustNewConstMetric(runningDesc, prometheus.GaugeValue, running.Seconds())
	low := 0.0
	if c.d.Low() {
		low = 1
	}
	to <- prometheus.MustNewConstMetric(lowDesc, prometheus.GaugeValue, low)
	to <- prometheus.MustNewConstMetric(badDesc, prometheus.GaugeValue, float64(len(c.d.Damaged())))
}

// pebbleMetrics returns Pebble's metrics, or nil if the store is closed.
func (d *DB) pebbleMetrics() *pebble.Metrics {
	d.scrape.Lock()
	defer d.scrape.Unlock()
	d.viewMu.Lock()
	open := d.view != nil
	d.viewMu.Unlock()
	if !open {
		return nil
	}
	return d.db.Metrics()
}

// CountFsyncsOf includes another store's fsyncs in this store's fsync metric. Clusters use it for the Raft
// log, whose fsyncs determine commit latency.
func (d *DB) CountFsyncsOf(front *DB) { d.raftLog.Store(front) }

func (d *DB) fsyncTimes(own *pebble.Metrics) []prometheus.Histogram {
	all := []prometheus.Histogram{own.LogWriter.FsyncLatency}
	if front := d.raftLog.Load(); front != nil {
		if open := front.pebbleMetrics(); open != nil {
			all = append(all, open.LogWriter.FsyncLatency)
		}
	}
	return all
}

// fsyncs merges Pebble's unnamed fsync histograms into one metric, converting nanoseconds to seconds.
func fsyncs(all ...prometheus.Histogram) prometheus.Metric {
	count := uint64(0)
	sum := 0.0
	buckets := map[float64]uint64{}
	for _, h := range all {
		var m dto.Metric
		if err := h.Write(&m); err != nil {
			return prometheus.NewInvalidMetric(fsyncDesc, err)
		}
		count = count + m.GetHistogram().GetSampleCount()
		sum = sum + m.GetHistogram().GetSampleSum()
		for _, b := range m.GetHistogram().GetBucket() {
			buckets[b.GetUpperBound()/float64(time.Second)] += b.GetCumulativeCount()
		}
	}
	return prometheus.MustNewConstHistogram(fsyncDesc, count, sum/float64(time.Second), buckets)
}
