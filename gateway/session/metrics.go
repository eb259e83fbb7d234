package session

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/entity"
)

// metrics holds a Hub's Prometheus metrics. Labels never contain user ids or user content.
type metrics struct {
	sessions   prometheus.Gauge
	opened     prometheus.Counter
	connected  prometheus.Counter
	closed     *prometheus.CounterVec
	badFrames  *prometheus.CounterVec
	limited    prometheus.Counter
	panics     prometheus.Counter
	framesIn   prometheus.Counter
	framesOut  prometheus.Counter
	bytesOut   prometheus.Counter
	unreadable prometheus.Counter

	publications    prometheus.Counter
	signals         prometheus.Counter
	signalsDropped  prometheus.Counter
	pages           prometheus.Counter
	nothingToRead   prometheus.Counter
	channelsDropped prometheus.Counter
	channelsBroken  prometheus.Counter
	ahead           prometheus.Counter
	watched         prometheus.Counter
	searches        prometheus.Counter
	presenceReports prometheus.Counter
	presenceFailed  prometheus.Counter
	cardQueries     prometheus.Counter

	rpcs    *prometheus.CounterVec
	methods map[*entity.Method]func() methodMetrics
}

// methodMetrics holds one method's series. They are created on first use, because the series of all methods
// would add 15,000 lines to each scrape.
type methodMetrics struct {
	seconds prometheus.Observer
	ok      prometheus.Counter
}

// rpcBuckets are the RPC latency histogram buckets, in seconds.
var rpcBuckets = []float64{.0002, .0005, .001, .002, .005, .01, .02, .05, .1, .2, .5, 1, 5}

func newMetrics(cfg Config) *metrics {
	r := cfg.Metrics
	counter := func(name, help string) prometheus.Counter {
		c := prometheus.NewCounter(prometheus.CounterOpts{Namespace: "kith", Subsystem: "gateway", Name: name, Help: help})
		r.MustRegister(c)
		return c
	}
	counters := func(name, help string, labels ...string) *prometheus.CounterVec {
		c := prometheus.NewCounterVec(prometheus.CounterOpts{Namespace: "kith", Subsystem: "gateway", Name: name, Help: help}, labels)
		r.MustRegister(c)
		return c
	}
	m := &metrics{
		sessions:   prometheus.NewGauge(prometheus.GaugeOpts{Namespace: "kith", Subsystem: "gateway", Name: "sessions", Help: "Open sessions."}),
		opened:     counter("sessions_opened_total", "Sessions opened, counted after the WebSocket handshake or when a raw TCP connection is accepted."),
		connected:  counter("sessions_connected_total", "Sessions whose connect command succeeded."),
		closed:     counters("sessions_closed_total", "Sessions that ended, by reason.", "reason"),
		badFrames:  counters("bad_frames_total", "Messages that violated the protocol, by reason.", "reason"),
		limited:    counter("requests_limited_total", "Commands rejected by the rate limit."),
		panics:     counter("panics_total", "Panics in sessions. Each closes one session."),
		framesIn:   counter("frames_in_total", "Messages received from clients."),
		framesOut:  counter("frames_out_total", "Frames written to clients."),
		bytesOut:   counter("bytes_out_total", "Bytes written to clients."),
		unreadable: counter("unreadable_events_total", "Events that could not be encoded, and were replaced by Unreadable."),

		publications:    counter("publications_total", "Events queued for sessions, whether live or replayed."),
		signals:         counter("signals_total", "Signals queued for sessions."),
		signalsDropped:  counter("signals_dropped_total", "Signals dropped because a session's send queue was half full."),
		pages:           counter("catchup_pages_total", "Pages of missed events read for sessions."),
		nothingToRead:   counter("catchup_empty_total", "Catch-up reads that found no events visible to the user."),
		channelsDropped: counter("channels_dropped_total", "Channels evicted because a session reached its channel limit."),
		channelsBroken:  counter("channels_broken_total", "Channels removed because their log could not be read."),

		ahead: counter(
			"clients_ahead_total",
			"Client positions beyond the end of a log. An increase may mean that the server was rolled back to an older snapshot.",
		),

		watched:         counter("watches_total", "Successful subscribe commands."),
		searches:        counter("holder_searches_total", "Scans of all sessions to build a conversation's subscriber index."),
		presenceReports: counter("presence_changes_total", "Reports to user entities that they have gone offline."),
		presenceFailed:  counter("presence_failures_total", "Online status reports that failed. Failures caused by overload are retried once."),

		cardQueries: counter("people_reads_total", "User cards fetched for subscribed clients."),

		rpcs:    counters("rpc_total", "Results of rpc commands, by method and code.", "method", "code"),
		methods: map[*entity.Method]func() methodMetrics{},
	}
	seconds := prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Namespace: "kith", Subsystem: "gateway", Name: "rpc_seconds", Help: "Time from a call to its result, by method.",
		Buckets: rpcBuckets,
	}, []string{"method"})
	r.MustRegister(m.sessions, seconds)
	for _, method := range cfg.Registry.Methods() {
		m.methods[method] = sync.OnceValue(func() methodMetrics {
			return methodMetrics{seconds.WithLabelValues(method.Name), m.rpcs.WithLabelValues(method.Name, "ok")}
		})
		if method.Name == "Messages.Send" { // The dashboard shows zero for an idle server.
			m.methods[method]()
		}
	}
	for _, d := range append(disconnects, gone) {
		m.closed.WithLabelValues(d.Name)
	}
	return m
}

func (m *metrics) observeLatency(method *entity.Method, d time.Duration) {
	m.methods[method]().seconds.Observe(d.Seconds())
}

// countResult counts an RPC result. Unknown methods share one label, so that clients cannot create
// unbounded label values.
func (m *metrics) countResult(method *entity.Method, err *entity.Error) {
	switch {
	case method == nil:
		m.rpcs.WithLabelValues("unknown", err.Code.String()).Inc()
	case err == nil:
		m.methods[method]().ok.Inc()
	default:
		m.rpcs.WithLabelValues(method.Name, err.Code.String()).Inc()
	}
}
