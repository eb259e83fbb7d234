package webhooks

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/internal/outbound"
)

// An outcome is the result of an attempt, used as a metric label.
type outcome string

// The first three outcomes complete a task. All others cause a retry.
const (
	delivered    outcome = "delivered"    // 2xx
	vanished     outcome = "vanished"     // the log no longer has the event
	unconfigured outcome = "unconfigured" // the tenant no longer has a webhook

	redirected  outcome = "redirected" // 3xx; redirects are not followed
	refused     outcome = "refused"    // 4xx
	gone        outcome = "gone"       // 410: the endpoint wants no more events
	serverError outcome = "broken"     // 5xx or an invalid status
	timedOut    outcome = outbound.Timeout
	notPublic   outcome = outbound.NotPublic
	untrusted   outcome = outbound.Untrusted
	unreachable outcome = outbound.Unreachable
	unreadable  outcome = "unread"      // the event could not be read from the log
	interrupted outcome = "interrupted" // the server was shutting down
	circuitOpen outcome = "held"        // skipped, because the circuit breaker is open
	queueFull   outcome = "crowded"     // the tenant's queue was full
)

// latencyBuckets range from local network latency up to attemptTimeout, in seconds.
var latencyBuckets = []float64{.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10}

// metrics holds a Worker's metrics. The tenant label has low cardinality, because tenants come from the
// configuration.
type metrics struct {
	attempts *prometheus.CounterVec
	took     prometheus.Histogram
	inFlight prometheus.Gauge
	waiting  prometheus.Gauge
}

func newMetrics(r prometheus.Registerer) (*metrics, error) {
	m := &metrics{
		attempts: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "kith_webhook_attempts_total", Help: "Webhook delivery and check attempts, by outcome.",
		}, []string{"tenant", "outcome"}),
		took: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "kith_webhook_attempt_seconds", Buckets: latencyBuckets, Help: "Duration of webhook delivery attempts.",
		}),
		inFlight: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "kith_webhook_in_flight", Help: "Webhook delivery attempts in progress.",
		}),
		waiting: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "kith_webhook_waiting", Help: "Queued webhook deliveries, excluding those waiting for a retry.",
		}),
	}
	return m, errors.Join(r.Register(m.attempts), r.Register(m.took), r.Register(m.inFlight), r.Register(m.waiting))
}
