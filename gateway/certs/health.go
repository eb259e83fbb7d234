package certs

import (
	"crypto/tls"
	"fmt"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Warning returns an error if a certificate is missing or expires soon. It says why
// there is no newer one.
func (s *Source) Warning() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tls == nil {
		return nil
	}
	for _, name := range s.names() {
		m := s.managed[name]
		if m.cert != nil && s.deps.Now().Before(warnAt(m.cert)) {
			continue
		}
		why := "it is being ordered"
		switch {
		case m.failure != nil:
			why = m.failure.Error()
		case name == "":
			why = "put a new one into the files of tls.cert and tls.key"
		}
		if m.cert == nil {
			return fmt.Errorf("there is no certificate yet (%s): %s", name, why)
		}
		return fmt.Errorf("a certificate expires on %s (%s): %s", minute(m.cert.Leaf.NotAfter), strings.Join(m.cert.Leaf.DNSNames, ", "), why)
	}
	return nil
}

// warnAt returns when to warn that a certificate expires: two weeks before, or when a
// sixth of its lifetime is left if that is later. By then it should have been renewed.
func warnAt(cert *tls.Certificate) time.Time {
	const most = 14 * 24 * time.Hour
	return cert.Leaf.NotAfter.Add(-min(most, cert.Leaf.NotAfter.Sub(cert.Leaf.NotBefore)/6))
}

// expiry is the metric for the certificate that expires first.
func (s *Source) expiry() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "kith_tls_certificate_expiry_timestamp_seconds",
		Help: "When the first of the certificates expires, in Unix time; 0 while a domain has none.",
	}, func() float64 {
		s.mu.Lock()
		defer s.mu.Unlock()
		var first time.Time
		for _, name := range s.names() {
			cert := s.managed[name].cert
			if cert == nil {
				return 0
			}
			if first.IsZero() || cert.Leaf.NotAfter.Before(first) {
				first = cert.Leaf.NotAfter
			}
		}
		return float64(first.Unix())
	})
}
