package botapi

import (
	"errors"
	"net/http"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
)

type metrics struct {
	calls           *prometheus.CounterVec
	longPolls       prometheus.Gauge
	webhookAttempts *prometheus.CounterVec
}

func newMetrics(r prometheus.Registerer) (*metrics, error) {
	m := &metrics{
		calls: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "kith_bot_api_calls_total", Help: "Calls of the Bot API, by method and HTTP status.",
		}, []string{"method", "status"}),
		longPolls: prometheus.NewGauge(prometheus.GaugeOpts{Name: "kith_bot_long_polls", Help: "getUpdates requests that are waiting for an update."}),
		webhookAttempts: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "kith_bot_webhook_attempts_total", Help: "Requests to the webhooks of bots, by result: delivered or failed.",
		}, []string{"result"}),
	}
	return m, errors.Join(r.Register(m.calls), r.Register(m.longPolls), r.Register(m.webhookAttempts))
}

// record counts a call of m, which is nil for an unknown method.
func (s *Service) record(m *method, err error) {
	name := "unknown"
	status := http.StatusOK
	if m != nil {
		name = m.name
	}
	if err != nil {
		status = translateError(err).code
	}
	s.metrics.calls.WithLabelValues(name, strconv.Itoa(status)).Inc()
}
