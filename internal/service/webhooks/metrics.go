package webhooks

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"

	"kith/internal/outbound"
)

// An outcome is how an attempt ended. It is a label of the metrics.
type outcome string

// The first three outcomes complete a task. After the others it is retried.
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
	circuitOpen outcome = "held"        // not tried, because the endpoint has failed too often
	queueFull   outcome = "crowded"     // too many tasks of the tenant were waiting
)

// latencyBuckets are the bucket limits of the histogram: from a host in the same network to
// attemptTimeout.
var latencyBuckets = []float64{.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10}

// metrics are the metrics of a Worker. The number of tenants is bounded by the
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
			Name: "kith_webhook_attempts_total", Help: "Attempts to deliver an event to a tenant's webhook, by how they ended.",
		}, []string{"tenant", "outcome"}),
		took: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "kith_webhook_attempt_seconds", Buckets: latencyBuckets, Help: "How long an attempt took.",
		}),
		inFlight: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "kith_webhook_in_flight", Help: "Attempts in progress.",
		}),
		waiting: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "kith_webhook_waiting", Help: "Tasks that are queued for an attempt; those that wait for a later retry are not counted.",
		}),
	}
	return m, errors.Join(r.Register(m.attempts), r.Register(m.took), r.Register(m.inFlight), r.Register(m.waiting))
}
