package certs

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/caddyserver/certmagic"
	"github.com/mholt/acmez/v3"
	"github.com/prometheus/client_golang/prometheus"

	"kith.example/storage/keyring"
)

// Deps contains the dependencies of a Source. Only Dir is required.
type Deps struct {
	// Dir is the directory that stores ACME certificates.
	Dir string
	// Keys encrypts the files in Dir, unless it is nil.
	Keys *keyring.Keyring
	// Addr is the host:port of the TLS listener that answers ACME challenges. Default: ":443".
	Addr string
	// RenewCheckInterval is how often certificates are checked for renewal. Default: 10 minutes.
	RenewCheckInterval time.Duration
	// Now returns the current time. Default: time.Now.
	Now     func() time.Time
	Log     *slog.Logger
	Metrics prometheus.Registerer
}

// pollInterval is how often Run checks whether the certificate files have changed.
const pollInterval = 10 * time.Second

// restartInterval is how often ordering starts over while a domain has no certificate. certmagic retries failed orders,
// but gives up after some errors, such as a full disk. Let's Encrypt allows five failed validations per hour.
const restartInterval = time.Hour

// A Source holds the certificates of a server. It is safe for concurrent use.
type Source struct {
	deps    Deps
	tls     *tls.Config
	tickets ticketKeys
	current atomic.Pointer[certSet]
	wake    chan struct{} // makes Run poll immediately

	mu          sync.Mutex // guards the fields below
	config      Config
	fileError   error        // error from the last reload of the files, if any
	read, found fileRevision // file revisions at the last load and the last poll
}

// New returns a Source with the existing certificates loaded. It accepts a certificate outside its
// validity period, so that the server can still restart.
func New(config Config, deps Deps) (*Source, error) {
	if deps.Now == nil {
		deps.Now = time.Now
	}
	if deps.Log == nil {
		deps.Log = slog.New(slog.DiscardHandler)
	}
	if deps.Metrics == nil {
		deps.Metrics = prometheus.NewRegistry()
	}
	s := &Source{deps: deps, config: config, wake: make(chan struct{}, 1)}
	s.current.Store(&certSet{})
	if !config.Set() {
		return s, nil
	}
	if err := config.Validate(); err != nil {
		return nil, err
	}
	begin := s.readFiles
	if len(config.Domains) > 0 {
		begin = s.loadDomains
	}
	if err := begin(); err != nil {
		return nil, err
	}
	s.tls = &tls.Config{
		GetCertificate: s.certificate,
		WrapSession:    s.wrapSession,
		UnwrapSession:  s.unwrapSession,
		MinVersion:     tls.VersionTLS12,
		// Restrict TLS 1.2 to non-CBC suites with forward secrecy, as in TLS 1.3.
		CipherSuites: []uint16{
			tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
			tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
			tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
		},
		// h2 is omitted because WebSockets and the API use HTTP/1.1.
		NextProtos: []string{"http/1.1", acmez.ACMETLS1Protocol},
		// Kith writes whole frames, each of which should be one record.
		DynamicRecordSizingDisabled: true,
	}
	return s, deps.Metrics.Register(s.expiry())
}

// Config returns the TLS configuration shared by all listeners, or nil if TLS is disabled. Its callbacks
// never block, so it is safe to use on an event loop.
func (s *Source) Config() *tls.Config { return s.tls }

// Run keeps the certificates up to date until ctx is done. Call it after the listener has started, because
// the ACME server must be able to connect.
func (s *Source) Run(ctx context.Context) {
	if s.tls == nil {
		return
	}
	poll, restart := time.Tick(pollInterval), time.Tick(restartInterval)
	for {
		s.poll(ctx)
		select {
		case <-ctx.Done():
			s.stop()
			return
		case <-restart:
			s.restartOrders()
		case <-s.wake:
		case <-poll:
		}
	}
}

// poll reads changed files, or starts a new ACME manager.
func (s *Source) poll(ctx context.Context) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if m := s.current.Load().acme; m != nil {
		m.start(ctx)
	} else if len(s.config.Domains) == 0 {
		s.pollFiles()
	}
}

func (s *Source) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if m := s.current.Load().acme; m != nil {
		m.stop()
	}
}

// restartOrders replaces the ACME manager if it lacks a certificate.
func (s *Source) restartOrders() {
	s.mu.Lock()
	defer s.mu.Unlock()
	m := s.current.Load().acme
	if slices.ContainsFunc(s.config.Domains, func(domain string) bool { return m == nil || m.certificate(domain) == nil }) {
		s.reloadDomains()
	}
}

// Reload applies a new configuration, reloads the certificates and logs the result. It cannot turn TLS on
// or off.
func (s *Source) Reload(config Config) {
	if s.tls == nil || !config.Set() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.config = config
	if len(config.Domains) == 0 {
		s.replaceFiles()
		return
	}
	s.reloadDomains()
	select {
	case s.wake <- struct{}{}:
	default: // A wake-up is already pending.
	}
}

// publish replaces the certificates being served. The caller holds mu.
func (s *Source) publish(next *certSet) {
	if previous := s.current.Swap(next); previous.acme != nil {
		previous.acme.stop()
	}
}

// certificate returns the certificate for a client's handshake. certmagic's GetCertificate is not used,
// because any client could make it read the disk and write to the log.
func (s *Source) certificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	name := strings.ToLower(hello.ServerName)
	if slices.Equal(hello.SupportedProtos, []string{acmez.ACMETLS1Protocol}) {
		if challenge, ok := certmagic.GetACMEChallenge(name); ok {
			return acmez.TLSALPN01ChallengeCert(challenge.Challenge)
		}
		return nil, errors.New("no certificate is being ordered for this name")
	}
	set := s.current.Load()
	if slices.Contains(set.names(), name) {
		if cert := set.named(name); cert != nil {
			return cert, nil
		}
	}
	return set.first(), nil
}
