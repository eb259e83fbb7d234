package files

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"
)

// problem is a label value of kith_files_problems_total.
type problem string

const (
	overLimit     problem = "over_limit"
	unsafeName    problem = "unsafe_name"
	falseType     problem = "false_type"
	tooManyPixels problem = "too_many_pixels"
	wrongChecksum problem = "wrong_checksum"
	stalled       problem = "stalled"
	overloaded    problem = "crowded"
	overShare     problem = "over_share"
	diskFull      problem = "disk_full"
	storeDown     problem = "store_down"
	objectLost    problem = "object_lost"
	scannerDown   problem = "scanner_down"
	scanRefused   problem = "scan_refused"
)

type metrics struct {
	uploads, deleted prometheus.Counter
	received, sent   prometheus.Counter
	transfers        prometheus.Gauge
	problems         *prometheus.CounterVec
}

func newMetrics(r prometheus.Registerer) (*metrics, error) {
	counter := func(name, help string) prometheus.Counter {
		return prometheus.NewCounter(prometheus.CounterOpts{Name: name, Help: help})
	}
	m := &metrics{
		uploads:   counter("kith_files_uploads_total", "Completed uploads."),
		deleted:   counter("kith_files_deleted_total", "Unreferenced objects deleted from the store."),
		received:  counter("kith_files_received_bytes_total", "File bytes uploaded by clients."),
		sent:      counter("kith_files_sent_bytes_total", "File bytes downloaded by clients."),
		transfers: prometheus.NewGauge(prometheus.GaugeOpts{Name: "kith_files_transfers", Help: "Uploads and downloads in progress."}),
		problems: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "kith_files_problems_total", Help: "File transfer and storage problems, by type.",
		}, []string{"problem"}),
	}
	for _, p := range []problem{
		overLimit, unsafeName, falseType, tooManyPixels, wrongChecksum, stalled, overloaded, overShare, diskFull,
		storeDown, objectLost, scannerDown, scanRefused,
	} {
		m.problems.WithLabelValues(string(p)) // Start at zero, so that alerts see the first increment.
	}
	return m, errors.Join(
		r.Register(m.uploads),
		r.Register(m.deleted),
		r.Register(m.received),
		r.Register(m.sent),
		r.Register(m.transfers),
		r.Register(m.problems),
	)
}

func (m *metrics) count(p problem) { m.problems.WithLabelValues(string(p)).Inc() }

// problem counts p and returns the given error.
func (m *metrics) problem(p problem, refusal error) error {
	m.count(p)
	return refusal
}
