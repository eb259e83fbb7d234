package files

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"
)

// A problem is what can go wrong with a file.
type problem string

const (
	overLimit     problem = "over_limit"
	unsafeName    problem = "unsafe_name"
	falseType     problem = "false_type"
	tooManyPixels problem = "too_many_pixels"
	wrongChecksum problem = "wrong_checksum"
	stalled       problem = "stalled"
	overloaded    problem = "crowded"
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
		uploads:   counter("kith_files_uploads_total", "Uploads that were completed."),
		deleted:   counter("kith_files_deleted_total", "Objects that were deleted, because no file needed them any more."),
		received:  counter("kith_files_received_bytes_total", "Bytes of files that clients have sent."),
		sent:      counter("kith_files_sent_bytes_total", "Bytes of files that clients have fetched."),
		transfers: prometheus.NewGauge(prometheus.GaugeOpts{Name: "kith_files_transfers", Help: "Uploads and downloads in progress."}),
		problems: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "kith_files_problems_total", Help: "Problems with files, by what was wrong.",
		}, []string{"problem"}),
	}
	for _, p := range []problem{
		overLimit, unsafeName, falseType, tooManyPixels, wrongChecksum, stalled, overloaded, diskFull, storeDown, objectLost, scannerDown, scanRefused,
	} {
		m.problems.WithLabelValues(string(p)) // So that alerts see the first one.
	}
	return m, errors.Join(r.Register(m.uploads), r.Register(m.deleted), r.Register(m.received), r.Register(m.sent), r.Register(m.transfers), r.Register(m.problems))
}

func (m *metrics) count(p problem) { m.problems.WithLabelValues(string(p)).Inc() }

// problem counts a problem, and returns the refusal for it.
func (m *metrics) problem(p problem, refusal error) error {
	m.count(p)
	return refusal
}
