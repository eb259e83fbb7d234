package certs

import (
	"crypto/x509"
	"fmt"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Warning returns an error if a certificate is missing or about to expire. The error explains why it has
// not been renewed.
func (s *Source) Warning() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tls == nil {
		return nil
	}
	set := s.current.Load()
	for _, name := range set.names() {
		cert := set.named(name)
		if cert != nil && s.deps.Now().Before(WarnAt(cert.Leaf)) {
			continue
		}
		why := s.renewalStatus(set, name)
		if cert == nil {
			return fmt.Errorf("there is no certificate yet (%s): %s", name, why)
		}
		return fmt.Errorf("a certificate expires on %s (%s): %s", minute(cert.Leaf.NotAfter), strings.Join(cert.Leaf.DNSNames, ", "), why)
	}
	return nil
}

// renewalStatus explains why the certificate for name has not been renewed. The caller holds mu.
func (s *Source) renewalStatus(set *certSet, name string) string {
	if set.acme != nil {
		if failure, ok := set.acme.failures.Load(name); ok {
			return fmt.Sprint(failure)
		}
		return "an order is in progress"
	}
	if s.fileError != nil {
		return s.fileError.Error()
	}
	return "renew the certificate and update the tls.cert and tls.key files"
}

// WarnAt returns the time to start warning about cert's expiry: when two weeks or a sixth of its lifetime
// remain, whichever is later. Renewal is overdue by then.
func WarnAt(cert *x509.Certificate) time.Time {
	const most = 14 * 24 * time.Hour
	return cert.NotAfter.Add(-min(most, cert.NotAfter.Sub(cert.NotBefore)/6))
}

// expiry returns a gauge of the earliest certificate expiry time.
func (s *Source) expiry() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "kith_tls_certificate_expiry_timestamp_seconds",
		Help: "Earliest certificate expiry in Unix seconds, or 0 if a domain has no certificate.",
	}, func() float64 {
		var first time.Time
		set := s.current.Load()
		for _, name := range set.names() {
			cert := set.named(name)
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
