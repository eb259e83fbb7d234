package httpapi

import (
	"errors"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// seconds are the buckets of the histogram: from a query in memory to CallTimeout.
var seconds = []float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10}

// metrics are the metrics of the HTTP API.
type metrics struct {
	requests *prometheus.CounterVec
	latency  *prometheus.HistogramVec
	panics   prometheus.Counter
	crowd    crowd
}

// crowd are the metrics of a listener.
type crowd struct {
	open                  prometheus.Gauge
	turnedAway, displaced prometheus.Counter
}

// newCrowd makes the metrics of a listener. name is a part of the metrics' names, and
// listener is used in their help texts.
func newCrowd(r prometheus.Registerer, name, listener string) (crowd, error) {
	c := crowd{
		open: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "kith_" + name + "_connections", Help: "Open connections at " + listener + ".",
		}),
		turnedAway: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_" + name + "_turned_away_total", Help: "Connections that " + listener + " closed at once because there were too many.",
		}),
		displaced: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_" + name + "_displaced_total", Help: "Connections that were idle, unauthenticated or did not read, and that " + listener + " closed to make room for new ones.",
		}),
	}
	return c, errors.Join(r.Register(c.open), r.Register(c.turnedAway), r.Register(c.displaced))
}

func newMetrics(r prometheus.Registerer) (*metrics, error) {
	m := &metrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "kith_http_requests_total",
			Help: "Requests to the HTTP API, by API method (none: there is no such method) and HTTP status.",
		}, []string{"method", "code"}),
		latency: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "kith_http_request_seconds", Buckets: seconds,
			Help: "Time from the last byte of a request to its response, by API method.",
		}, []string{"method"}),
		panics: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_http_panics_total", Help: "Requests to the HTTP API that ended in a panic.",
		}),
	}
	var err error
	m.crowd, err = newCrowd(r, "http", "the HTTP API")
	return m, errors.Join(err, r.Register(m.requests), r.Register(m.latency), r.Register(m.panics))
}

// answered counts a response.
func (m *metrics) answered(r *route, status int, took time.Duration) {
	m.requests.WithLabelValues(r.name, strconv.Itoa(status)).Inc()
	r.latency.Observe(took.Seconds())
}
