package socket

import "github.com/prometheus/client_golang/prometheus"

type metrics struct {
	connections prometheus.Gauge
	accepted    prometheus.Counter
	overCap     *prometheus.CounterVec // by reason
	evicted     prometheus.Counter     // unauthenticated connections
	bytesIn     prometheus.Counter
	refused     *prometheus.CounterVec // handshakes, by status
	timedOut    prometheus.Counter
	tlsFailures prometheus.Counter
	badRecords  prometheus.Counter
	writes      prometheus.Counter
	stalled     prometheus.Counter
	overloaded  prometheus.Counter
	panics      prometheus.Counter
}

func newMetrics(r prometheus.Registerer) *metrics {
	options := func(name, help string) prometheus.CounterOpts {
		return prometheus.CounterOpts{Namespace: "kith", Subsystem: "gateway", Name: name, Help: help}
	}
	m := &metrics{
		connections: prometheus.NewGauge(prometheus.GaugeOpts{Namespace: "kith", Subsystem: "gateway", Name: "connections", Help: "Open connections."}),
		accepted:    prometheus.NewCounter(options("connections_total", "Accepted connections.")),
		overCap: prometheus.NewCounterVec(
			options(
				"connections_refused_total",
				"Connections rejected because of the total or per-address limit, or during shutdown.",
			),
			[]string{"reason"},
		),
		evicted:  prometheus.NewCounter(options("connections_displaced_total", "Unauthenticated connections that were closed to make room for new ones.")),
		bytesIn:  prometheus.NewCounter(options("bytes_in_total", "Bytes received from clients.")),
		refused:  prometheus.NewCounterVec(options("handshakes_refused_total", "Rejected WebSocket handshakes, by HTTP status."), []string{"status"}),
		timedOut: prometheus.NewCounter(options("handshakes_timed_out_total", "Connections closed because their handshake took too long.")),
		tlsFailures: prometheus.NewCounter(
			options(
				"tls_handshakes_failed_total",
				"Failed TLS handshakes. Usual causes are port scanners and clients that do not trust the certificate.",
			),
		),
		badRecords: prometheus.NewCounter(options("tls_garbled_total", "TLS connections that ended with a decryption error or without a clean TLS shutdown.")),
		writes:     prometheus.NewCounter(options("writes_total", "Socket writes. Compare with frames_out_total to measure batching.")),
		stalled:    prometheus.NewCounter(options("writes_stalled_total", "Writes that left unsent data because the socket was full.")),
		overloaded: prometheus.NewCounter(options("overloaded_total", "Calls rejected because an event loop was behind.")),
		panics:     prometheus.NewCounter(options("connection_panics_total", "Panics in the gateway. Each closes at most one connection.")),
	}
	r.MustRegister(
		m.connections, m.accepted, m.overCap, m.evicted, m.bytesIn, m.refused, m.timedOut, m.tlsFailures,
		m.badRecords, m.writes, m.stalled, m.overloaded, m.panics,
	)
	return m
}
