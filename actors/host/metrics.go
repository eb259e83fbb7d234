package host

import "github.com/prometheus/client_golang/prometheus"

// metrics holds the host's Prometheus metrics. No label identifies a user.
type metrics struct {
	entities   prometheus.Gauge
	tells      prometheus.Gauge
	groups     prometheus.Histogram
	overloaded prometheus.Counter
	dropped    prometheus.Counter
	panics     prometheus.Counter
	bounds     prometheus.Counter
	parked     prometheus.Counter
	unreadable prometheus.Counter
	skipped    prometheus.Counter
	swept      *prometheus.CounterVec
}

func newMetrics() *metrics {
	gauge := func(name, help string) prometheus.Gauge {
		return prometheus.NewGauge(prometheus.GaugeOpts{Name: "kith_host_" + name, Help: help})
	}
	counter := func(name, help string) prometheus.Counter {
		return prometheus.NewCounter(prometheus.CounterOpts{Name: "kith_host_" + name, Help: help})
	}
	return &metrics{
		entities: gauge("entities", "Entities in memory."),
		tells:    gauge("tells_pending", "Tells that have not been confirmed by their receivers."),
		groups: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "kith_host_group_outcomes", Help: "Outcomes that became durable together.",
			Buckets: prometheus.ExponentialBuckets(1, 2, 14),
		}),
		overloaded: counter("overloaded_total", "Calls rejected because the server was overloaded."),
		dropped:    counter("dropped_total", "Queries that were not run, because their callers had disconnected."),
		panics:     counter("panics_total", "Steps and queries that panicked."),
		bounds:     counter("limit_exceeded_total", "Steps and queries that exceeded a policy limit."),
		unreadable: counter("unreadable_total", "Reads that failed because of a damaged row or a bug."),
		skipped:    counter("journal_skipped_total", "Commits that a consumer has skipped, because the journal was damaged there for three days."),
		parked:     counter("dead_letters_total", "Tells and timers that became dead letters."),
		swept: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "kith_retention_deleted_total", Help: "Expired items deleted, by class: messages, changes, dead_letters, or a table name.",
		}, []string{"class"}),
	}
}

// Register registers the host's metrics. Core metrics are 0 while the node is not the leader.
func (r *Replica) Register(to prometheus.Registerer) {
	m := r.metrics
	gauge := func(name, help string, labels prometheus.Labels, of func(*Core) float64) {
		to.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help, ConstLabels: labels}, func() float64 {
			if c := r.core.Load(); c != nil {
				return of(c)
			}
			return 0
		}))
	}
	for name := range r.Consumers {
		gauge("kith_host_consumer_lag", "Commits by which a consumer is behind its latest event.", prometheus.Labels{"consumer": name},
			func(c *Core) float64 { return c.consumers.byName[name].behind() })
	}
	to.MustRegister(budgetCollector{r})
	if r.indexer != nil {
		r.indexer.register(to)
	}
	for _, class := range append(r.Registry.SweptClasses(), sweptDeadLetters) {
		m.swept.WithLabelValues(class) // Export a zero, so that the first deletion shows as an increase.
	}
	gauge("kith_retention_late_seconds", "Age of the oldest overdue timer or unfinished retention sweep.", nil,
		func(c *Core) float64 { return c.retentionLag().Seconds() })
	gauge("kith_host_unreleased", "Calls accepted and not yet released.", nil, func(c *Core) float64 { return float64(c.unreleased.Load()) })
	gauge("kith_host_unknown_methods", "Tells and timers whose method this server does not know. They wait for a version that supports it.", nil,
		func(c *Core) float64 { return float64(c.countUnknown()) })
	to.MustRegister(m.swept, m.entities, m.tells, m.groups, m.overloaded, m.dropped, m.panics, m.bounds, m.parked, m.unreadable, m.skipped,
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "kith_host_clock_held", Help: "1 while the server ignores the system clock and keeps its own time."},
			func() float64 {
				if r.ClockOffset() != 0 {
					return 1
				}
				return 0
			}))
}
