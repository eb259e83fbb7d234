package certs

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"time"
)

// placeholderTTL is the lifetime of the self-signed certificate that is served until a real one is issued.
// A long lifetime is harmless, because clients do not trust this certificate.
const placeholderTTL = 10 * 365 * 24 * time.Hour

// certSet holds the certificates being served. Its fields do not change.
type certSet struct {
	acme     *acmeManager                // nil if the certificate comes from files
	loaded   map[string]*tls.Certificate // by domain; served until acme provides a certificate
	fallback *tls.Certificate            // served if loaded from files, or if no domain has a certificate
}

// names returns the domains in the order of the configuration. The certificate from files has the name "".
func (c *certSet) names() []string {
	if c.acme == nil {
		return []string{""}
	}
	return c.acme.domains
}

// named returns the certificate for name, or nil.
func (c *certSet) named(name string) *tls.Certificate {
	if c.acme == nil {
		return c.fallback
	}
	return cmp.Or(c.acme.certificate(name), c.loaded[name])
}

// first returns the certificate for clients that send no server name or an unknown one.
func (c *certSet) first() *tls.Certificate {
	for _, name := range c.names() {
		if cert := c.named(name); cert != nil {
			return cert
		}
	}
	return c.fallback
}

// loadDomains loads the stored certificates into a new manager, which Run starts. The previous
// certificates stay in use until new ones are issued. If there are none, a self-signed certificate lets
// health checks and local commands connect. The caller must hold mu once s is shared.
func (s *Source) loadDomains() (err error) {
	previous := s.current.Load()
	next := &certSet{loaded: map[string]*tls.Certificate{}, fallback: previous.first()}
	if next.fallback == nil {
		if next.fallback, err = placeholder(); err != nil {
			return fmt.Errorf("create self-signed certificate: %w", err)
		}
	}
	if next.acme, err = newACMEManager(s.config, s.deps); err != nil {
		return err
	}
	for _, domain := range s.config.Domains {
		cert := next.acme.load(domain)
		if cert == nil && previous.acme != nil {
			cert = previous.named(domain)
		}
		next.loaded[domain] = cert
	}
	s.publish(next)
	return nil
}

func placeholder() (*tls.Certificate, error) {
	cert, key, err := SelfSigned(placeholderTTL)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(cert, key)
	return &pair, err
}

// reloadDomains is loadDomains for a running server. The caller holds mu.
func (s *Source) reloadDomains() {
	if err := s.loadDomains(); err != nil {
		s.deps.Log.Error("invalid TLS settings; keeping the previous certificates", "error", err)
	}
}
