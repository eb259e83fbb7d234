package botapi

import (
	"net/http"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
)

type metrics struct {
	calls *prometheus.CounterVec
}

func newMetrics(r prometheus.Registerer) (*metrics, error) {
	m := &metrics{
		calls: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "kith_bot_api_calls_total", Help: "Calls of the Bot API, by method and HTTP status.",
		}, []string{"method", "status"}),
	}
	return m, r.Register(m.calls)
}

// record counts a call of m, which is nil for an unknown method.
func (s *Service) record(m *method, err error) {
	name, status := "unknown", http.StatusOK
	if m != nil {
		name = m.name
	}
	if err != nil {
		status = translateError(err).code
	}
	s.metrics.calls.WithLabelValues(name, strconv.Itoa(status)).Inc()
}
