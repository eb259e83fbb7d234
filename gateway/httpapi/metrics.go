package httpapi

import (
	"errors"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// latencyBuckets range from an in-memory query to the default CallTimeout, in seconds.
var latencyBuckets = []float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10}

type metrics struct {
	requests    *prometheus.CounterVec
	latency     *prometheus.HistogramVec
	panics      prometheus.Counter
	connMetrics ConnMetrics
}

// ConnMetrics holds the connection metrics of a listener.
type ConnMetrics struct {
	open              prometheus.Gauge
	rejected, evicted prometheus.Counter
}

// NewConnMetrics registers a listener's metrics. name appears in the metric names, and listener in the
// help texts.
func NewConnMetrics(r prometheus.Registerer, name, listener string) (ConnMetrics, error) {
	c := ConnMetrics{
		open: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "kith_" + name + "_connections", Help: "Open connections to " + listener + ".",
		}),
		rejected: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_" + name + "_connections_refused_total", Help: "Connections that " + listener + " rejected because a connection limit was reached.",
		}),
		evicted: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_" + name + "_displaced_total",
			Help: "Idle, unauthenticated or stalled connections that " + listener + " evicted to make room for new ones.",
		}),
	}
	return c, errors.Join(r.Register(c.open), r.Register(c.rejected), r.Register(c.evicted))
}

func newMetrics(r prometheus.Registerer) (*metrics, error) {
	m := &metrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "kith_http_requests_total",
			Help: "Requests to the HTTP API, by API method and HTTP status. The method is none for unknown paths.",
		}, []string{"method", "code"}),
		latency: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "kith_http_request_seconds", Buckets: latencyBuckets,
			Help: "Time from the last byte of a request to its response, by API method.",
		}, []string{"method"}),
		panics: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_http_panics_total", Help: "Requests to the HTTP API that caused a panic.",
		}),
	}
	var err error
	m.connMetrics, err = NewConnMetrics(r, "http", "the HTTP API")
	return m, errors.Join(err, r.Register(m.requests), r.Register(m.latency), r.Register(m.panics))
}

func (m *metrics) countResponse(r *route, status int, took time.Duration) {
	m.requests.WithLabelValues(r.Name, strconv.Itoa(status)).Inc()
	m.latency.WithLabelValues(r.Name).Observe(took.Seconds())
}
