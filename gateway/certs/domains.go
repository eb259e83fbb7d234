package certs

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path/filepath"
	"time"

	"golang.org/x/crypto/acme"

	"kith/storage/keyfile"
)

// retryDelays are the delays after each failed order; the last one is repeated. Let's Encrypt
// allows five failed validations of a name per hour.
var retryDelays = []time.Duration{time.Minute, 5 * time.Minute, 20 * time.Minute, time.Hour}

// folder returns the folder for the certificates of one ACME server. Each server has
// its own, so that a certificate for tests does not replace a real one.
func (s *Source) folder(c Config) string {
	u, err := url.Parse(cmp.Or(c.ACMEDirectory, acme.LetsEncryptURL))
	if err != nil {
		return s.deps.Dir // Not possible: Validate has refused such a URL.
	}
	return filepath.Join(s.deps.Dir, u.Host)
}

// storedPath returns the file that stores the certificate of a domain and its key.
func (s *Source) storedPath(c Config, domain string) string {
	return filepath.Join(s.folder(c), domain+".pem")
}

// loadDomains loads the stored certificates. Until the first certificate is issued, it
// uses a self-signed one, so that clients that accept any certificate can connect:
// health checks, and commands on this machine.
func (s *Source) loadDomains() error {
	cert, key, err := SelfSigned(placeholderTTL)
	if err != nil {
		return err
	}
	placeholder, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return fmt.Errorf("make a certificate: %w", err)
	}
	s.current.Store(&certSet{first: &placeholder})
	s.readStored()
	return nil
}

// readStored reads the stored certificates of the domains that have none in memory. The caller
// holds mu, or no other goroutine has s yet.
func (s *Source) readStored() {
	for _, domain := range s.config.Domains {
		if m := s.managed[domain]; m != nil && m.cert != nil {
			continue
		}
		m := &managedCert{from: s.config.ACMEDirectory}
		s.managed[domain] = m
		path := s.storedPath(s.config, domain)
		text, err := keyfile.ReadPrivate(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			m.cert, err = pairOf(text, domain)
		}
		if err != nil {
			s.deps.Log.Error("a stored certificate cannot be read; another is ordered", "domain", domain, "file", path, "error", err)
		}
	}
}

// pairOf parses a PEM text that has a domain's certificate and its key.
func pairOf(text []byte, domain string) (*tls.Certificate, error) {
	pair, err := tls.X509KeyPair(text, text)
	if err != nil {
		return nil, err
	}
	if err := pair.Leaf.VerifyHostname(domain); err != nil {
		return nil, err
	}
	return &pair, nil
}

// An order is a certificate that has to be ordered for a domain.
type order struct {
	config Config
	domain string
}

// due reads changed files again and returns the orders that are due.
func (s *Source) due() []order {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.config.Domains) == 0 {
		s.pollFiles()
		return nil
	}
	var orders []order
	now := s.deps.Now()
	for _, domain := range s.config.Domains {
		m := s.managed[domain]
		wanted := m.cert == nil || m.from != s.config.ACMEDirectory || now.After(renewal(m.cert))
		if wanted && !now.Before(m.retryAt) {
			orders = append(orders, order{s.config, domain})
		}
	}
	return orders
}

// renewal returns when a certificate has to be renewed: when a third of its lifetime is
// left, as Let's Encrypt recommends.
func renewal(cert *tls.Certificate) time.Time {
	return cert.Leaf.NotAfter.Add(-cert.Leaf.NotAfter.Sub(cert.Leaf.NotBefore) / 3)
}

// renew gets a certificate from the ACME server, stores it and starts using it.
func (s *Source) renew(ctx context.Context, o order) {
	s.deps.Log.Info("ordering a certificate", "domain", o.domain, "server", cmp.Or(o.config.ACMEDirectory, acme.LetsEncryptURL))
	text, err := s.issue(ctx, o)
	var cert *tls.Certificate
	if err == nil {
		cert, err = pairOf(text, o.domain)
	}
	if err == nil {
		if err := keyfile.Replace(s.storedPath(o.config, o.domain), text); err != nil {
			s.deps.Log.Error("a certificate cannot be stored; another will be ordered at the next start", "domain", o.domain, "error", err)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	m := s.managed[o.domain]
	switch {
	case m == nil: // The configuration has changed from domains to files.
		return
	case err != nil && ctx.Err() != nil:
		return // The server is shutting down. It orders again at the next start.
	case err != nil:
		why, do := explain(err)
		wait := retryDelays[min(m.tries, len(retryDelays)-1)]
		m.failure, m.tries, m.retryAt = fmt.Errorf("%s: %s", why, do), m.tries+1, s.deps.Now().Add(wait)
		s.deps.Log.Error("a certificate could not be ordered", "domain", o.domain, "error", why, "do", do, "retry_in", wait)
		return
	}
	s.managed[o.domain] = &managedCert{cert: cert, from: o.config.ACMEDirectory}
	s.publish()
	s.deps.Log.Info("a certificate was issued", "domain", o.domain, "ends", cert.Leaf.NotAfter)
}
