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

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/crypto/acme"
)

// Deps is what a Source needs besides its Config. All fields except Dir have a default.
type Deps struct {
	// Dir is the folder where certificates from an ACME server are stored.
	Dir string
	// Now returns the time. Default: the machine's clock.
	Now     func() time.Time
	Log     *slog.Logger
	Metrics prometheus.Registerer
}

// pollInterval is how often Run checks whether files have changed or a certificate has to
// be renewed. 10 s: a check costs two system calls, and a new certificate is used soon
// enough.
const pollInterval = 10 * time.Second

// placeholderTTL is the lifetime of the self-signed certificate that is used until the
// first one is issued. 10 years: clients do not trust it anyway.
const placeholderTTL = 10 * 365 * 24 * time.Hour

// A Source holds the certificates of a server. It is safe for concurrent use.
type Source struct {
	deps       Deps
	tls        *tls.Config
	current    atomic.Pointer[certSet]
	challenges sync.Map      // by domain: the *tls.Certificate that answers an ACME challenge
	wake       chan struct{} // wakes Run, which then checks at once

	mu          sync.Mutex // guards the fields below
	config      Config
	managed     map[string]*managedCert // by domain; the certificate from files has the name ""
	read, found fileRevision            // of the files that were read last, and of the files at the last check
}

// managedCert is one certificate and the state of its renewal.
type managedCert struct {
	cert    *tls.Certificate // nil if there is none yet
	from    string           // ACMEDirectory of the configuration that it was ordered with
	failure error            // why the last attempt to replace it failed; nil if it did not
	tries   int              // failed orders since the last success
	retryAt time.Time        // when to order again
}

// certSet is an immutable snapshot of the certificates being served.
type certSet struct {
	byName map[string]*tls.Certificate
	first  *tls.Certificate // for clients that send no server name or an unknown one
}

// New reads the existing certificates. One that has expired or is not valid yet is used
// anyway: a restart must not make the situation worse.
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
	s := &Source{deps: deps, config: config, managed: map[string]*managedCert{}, wake: make(chan struct{}, 1)}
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
	s.publish()
	s.tls = &tls.Config{
		GetCertificate: s.certificate,
		MinVersion:     tls.VersionTLS12,
		// For TLS 1.2 only suites with forward secrecy and without CBC. TLS 1.3 has no
		// others.
		CipherSuites: []uint16{
			tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
			tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
			tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
		},
		// No h2: WebSockets and methods are HTTP/1.1.
		NextProtos: []string{"http/1.1", acme.ALPNProto},
		// Kith writes whole frames, each of which should be one record.
		DynamicRecordSizingDisabled: true,
	}
	return s, deps.Metrics.Register(s.expiry())
}

// Config returns the configuration for listeners, always the same one. It is nil without TLS.
// Its functions do not block, so it may be used on an event loop.
func (s *Source) Config() *tls.Config { return s.tls }

// Run keeps the certificates up to date until ctx ends. Call it when clients can
// already connect, because the ACME server has to connect, too.
func (s *Source) Run(ctx context.Context) {
	if s.tls == nil {
		return
	}
	look := time.NewTicker(pollInterval)
	defer look.Stop()
	for {
		for _, order := range s.due() {
			s.renew(ctx, order)
		}
		select {
		case <-ctx.Done():
			return
		case <-s.wake:
		case <-look.C:
		}
	}
}

// Reload replaces the configuration, and checks files and domains at once. It cannot
// turn TLS on or off. The outcome is logged.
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
	s.readStored()
	for _, m := range s.managed {
		m.retryAt = time.Time{}
	}
	s.publish()
	select {
	case s.wake <- struct{}{}:
	default: // A wake-up is pending already.
	}
}

// names returns the keys of the managed certificates in use, in the order of the configuration. The
// caller holds mu.
func (s *Source) names() []string {
	if len(s.config.Domains) == 0 {
		return []string{""}
	}
	return s.config.Domains
}

// publish makes the current certificates the ones that clients get. The caller holds
// mu.
func (s *Source) publish() {
	next := certSet{byName: map[string]*tls.Certificate{}}
	for _, name := range s.names() {
		if m := s.managed[name]; m != nil && m.cert != nil {
			next.byName[name] = m.cert
			if next.first == nil {
				next.first = m.cert
			}
		}
	}
	if next.first == nil { // No domain has one yet.
		next.first = s.current.Load().first
	}
	s.current.Store(&next)
}

// certificate returns the certificate for a client's handshake.
func (s *Source) certificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	name := strings.ToLower(hello.ServerName)
	if slices.Equal(hello.SupportedProtos, []string{acme.ALPNProto}) {
		if proof, ok := s.challenges.Load(name); ok {
			return proof.(*tls.Certificate), nil
		}
		return nil, errors.New("no certificate is being ordered for this name")
	}
	shown := s.current.Load()
	if cert := shown.byName[name]; cert != nil {
		return cert, nil
	}
	return shown.first, nil
}
