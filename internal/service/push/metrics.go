package push

import (
	"errors"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"kith/actors/pb"
)

// How an attempt has ended, as a label of the metrics. Those without a response have the labels of outbound.Classify, and are retried.
const (
	accepted     = "accepted"     // 2xx
	gone         = "gone"         // the provider does not know the token, which is then deleted
	refused      = "refused"      // 3xx or 4xx: the notification is dropped
	unconfigured = "unconfigured" // the tenant no longer has the provider: it is dropped
	throttled    = "throttled"    // 429: it is retried, not before Retry-After
	serverError  = "broken"       // 5xx: the same
	unauthorized = "unauthorized" // the provider does not accept the tenant's key: it is retried
	overloaded   = "crowded"      // not tried, because too many were waiting: it is retried
	interrupted  = "interrupted"  // the server was shutting down: it is retried
)

type metrics struct {
	attempts       *prometheus.CounterVec
	givenUp        prometheus.Counter
	took           prometheus.Histogram
	waiting        prometheus.Gauge
	slowed, unread prometheus.Counter
	summaries      prometheus.Counter
}

func newMetrics(r prometheus.Registerer) (*metrics, error) {
	m := &metrics{
		attempts: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "kith_push_attempts_total", Help: "Attempts to give a notification to a provider, by how they ended.",
		}, []string{"tenant", "provider", "outcome"}),
		took: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "kith_push_attempt_seconds", Help: "How long a provider took for a notification.",
		}),
		waiting: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "kith_push_waiting", Help: "Devices whose notification is being sent or waits for room at its provider.",
		}),
		slowed: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_push_throttled_total", Help: "Notifications that wait because their device has had max_unanswered_pushes without connecting.",
		}),
		givenUp: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_push_dropped_total", Help: "Notifications that were dropped unsent: after a day, or because their device was owed 50 later ones.",
		}),
		unread: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_push_read_errors_total", Help: "Times that a conversation or a receiver could not be asked what to push.",
		}),
		summaries: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_push_summaries_total", Help: "Conversations whose unread messages were counted for a badge.",
		}),
	}
	return m, errors.Join(r.Register(m.attempts), r.Register(m.took), r.Register(m.waiting), r.Register(m.slowed), r.Register(m.unread), r.Register(m.summaries), r.Register(m.givenUp))
}

func (m *metrics) count(t *tenant, p pb.PushAddress_Provider, outcome string) {
	m.attempts.WithLabelValues(t.name, label(p), outcome).Inc()
}

func label(p pb.PushAddress_Provider) string { return strings.ToLower(p.String()) }
