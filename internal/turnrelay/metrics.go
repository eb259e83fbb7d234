package turnrelay

import "github.com/prometheus/client_golang/prometheus"

type metrics struct {
	packets, bytes    prometheus.Counter
	dropped, rejected *prometheus.CounterVec

	// The reasons in dropped.
	noPeer, participantLimit, relayLimit, queueFull prometheus.Counter
	// The reasons in rejected.
	badCredentials, tooManyAllocations, tooManyConnections, tooManyRequests prometheus.Counter
}

func newMetrics() *metrics {
	dropped := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "kith_relay_dropped_packets_total", Help: "Packets that the call relay did not forward, by reason."}, []string{"reason"})
	rejected := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "kith_relay_rejected_total", Help: "Requests and connections that the call relay rejected, by reason."}, []string{"reason"})
	return &metrics{
		packets: prometheus.NewCounter(prometheus.CounterOpts{Name: "kith_relay_packets_total", Help: "Packets that the call relay forwarded."}),
		bytes:   prometheus.NewCounter(prometheus.CounterOpts{Name: "kith_relay_bytes_total", Help: "Payload bytes that the call relay forwarded."}),
		dropped: dropped, rejected: rejected,

		noPeer:           dropped.WithLabelValues("no_peer"),
		participantLimit: dropped.WithLabelValues("participant_limit"),
		relayLimit:       dropped.WithLabelValues("max_mbit"),
		queueFull:        dropped.WithLabelValues("queue_full"),

		badCredentials:     rejected.WithLabelValues("credentials"),
		tooManyAllocations: rejected.WithLabelValues("allocations"),
		tooManyConnections: rejected.WithLabelValues("connections"),
		tooManyRequests:    rejected.WithLabelValues("request_rate"),
	}
}

func (r *Relay) registerMetrics(to prometheus.Registerer) {
	gauge := func(name, help string, count func() int) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 { return float64(count()) })
	}
	to.MustRegister(r.metrics.packets, r.metrics.bytes, r.metrics.dropped, r.metrics.rejected,
		gauge("kith_relay_calls", "Calls with an allocation on the call relay, even if their media takes a direct path.", r.countCalls),
		gauge("kith_relay_allocations", "Open TURN allocations on the call relay.", r.server.AllocationCount),
		gauge("kith_relay_tcp_connections", "Open TCP connections to the call relay.", r.tcp.count))
}

func (r *Relay) countCalls() int {
	r.mu.RLock()
	defer r.mu.RUnlock()
	calls := map[string]bool{}
	for _, s := range r.sockets {
		calls[s.owner.call] = true
	}
	return len(calls)
}
