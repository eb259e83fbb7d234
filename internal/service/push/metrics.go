package push

import (
	"errors"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/pb"
)

// These are the values of the outcome label. Attempts that get no response are labeled by
// outbound.Classify and retried.
const (
	accepted     = "accepted"     // 2xx
	gone         = "gone"         // the token is no longer valid and is deleted
	refused      = "refused"      // 3xx or 4xx; dropped
	unconfigured = "unconfigured" // the provider is no longer configured; dropped
	skipped      = "skipped"      // the push would display nothing, which the browser forbids; dropped
	throttled    = "throttled"    // 429, or 406 from Web Push; retried after Retry-After
	serverError  = "broken"       // 5xx; retried after Retry-After
	unauthorized = "unauthorized" // the provider rejected the tenant's key; retried
	overloaded   = "crowded"      // not sent because the queue was full; retried
	interrupted  = "interrupted"  // the server was shutting down; retried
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
			Name: "kith_push_attempts_total", Help: "Push delivery attempts, by outcome.",
		}, []string{"tenant", "provider", "outcome"}),
		took: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "kith_push_attempt_seconds", Help: "Duration of push delivery attempts.",
		}),
		waiting: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "kith_push_waiting", Help: "Devices with a notification in flight or waiting for a provider slot.",
		}),
		slowed: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_push_throttled_total", Help: "Notifications delayed because the device reached max_unanswered_pushes without connecting.",
		}),
		givenUp: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_push_dropped_total", Help: "Notifications dropped unsent because they were a day old or the device had 50 newer ones pending.",
		}),
		unread: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_push_read_errors_total", Help: "Failed calls to a conversation or recipient while preparing notifications.",
		}),
		summaries: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_push_summaries_total", Help: "Conversations whose unread messages were counted for a badge.",
		}),
	}
	return m, errors.Join(
		r.Register(m.attempts), r.Register(m.took), r.Register(m.waiting), r.Register(m.slowed), r.Register(m.unread),
		r.Register(m.summaries), r.Register(m.givenUp),
	)
}

func (m *metrics) count(t *tenant, p pb.PushAddress_Provider, outcome string) {
	m.attempts.WithLabelValues(t.label, label(p), outcome).Inc()
}

func label(p pb.PushAddress_Provider) string { return strings.ToLower(p.String()) }
