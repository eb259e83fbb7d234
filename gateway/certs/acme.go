package certs

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/url"
	"strconv"
	"strings"
	"sync"

	"github.com/caddyserver/certmagic"
	"github.com/mholt/acmez/v3/acme"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"kith.example/storage/keyfile"
	"kith.example/storage/keyring"
)

// acmeManager obtains and renews the certificates of one Config with certmagic. A reload replaces it.
type acmeManager struct {
	domains  []string
	cache    *certmagic.Cache
	magic    *certmagic.Config
	log      *slog.Logger
	stopOnce sync.Once
	failures sync.Map // maps a domain to the error from its last order, if any

	cancel context.CancelFunc // nil until start; guarded by Source.mu
}

// newACMEManager returns a manager that does nothing until start.
func newACMEManager(c Config, deps Deps) (*acmeManager, error) {
	roots, err := c.roots()
	if err != nil {
		return nil, err
	}
	m := &acmeManager{domains: c.Domains, log: deps.Log}
	logger := errorLogger(deps.Log)
	m.cache = certmagic.NewCache(certmagic.CacheOptions{
		GetConfigForCert:   func(certmagic.Certificate) (*certmagic.Config, error) { return m.magic, nil },
		RenewCheckInterval: deps.RenewCheckInterval, Logger: logger,
	})
	m.magic = certmagic.New(m.cache, certmagic.Config{
		Storage: sealedStorage{&certmagic.FileStorage{Path: deps.Dir}, deps.Keys}, OnEvent: m.onEvent, Logger: logger,
		OCSP: certmagic.OCSPConfig{DisableStapling: true}, // Stapling would block startup on an OCSP responder.
	})
	// certmagic opens its own listener for challenges, unless it finds this address in use.
	host, digits, _ := net.SplitHostPort(deps.Addr) // The zero values mean ":443".
	port, _ := strconv.Atoi(digits)
	m.magic.Issuers = []certmagic.Issuer{certmagic.NewACMEIssuer(m.magic, certmagic.ACMEIssuer{
		CA: c.ACMEDirectory, TrustedRoots: roots, Logger: logger,
		Agreed:               true, // Setting tls.domains accepts the CA's terms of service.
		DisableHTTPChallenge: true, DisableDistributedSolvers: true, ListenHost: host, AltTLSALPNPort: port,
	})}
	return m, nil
}

// errorLogger passes certmagic's errors to log.
func errorLogger(log *slog.Logger) *zap.Logger {
	encoder := zapcore.NewConsoleEncoder(zapcore.EncoderConfig{MessageKey: "msg", ConsoleSeparator: " ", EncodeDuration: zapcore.StringDurationEncoder})
	out := slog.NewLogLogger(log.With("library", "certmagic").Handler(), slog.LevelWarn).Writer()
	return zap.New(zapcore.NewCore(encoder, zapcore.AddSync(out), zapcore.ErrorLevel))
}

// load returns the stored certificate of a domain, or nil. It deletes an unusable one, which certmagic would never replace.
func (m *acmeManager) load(domain string) *tls.Certificate {
	ctx := context.Background()
	cert, err := m.magic.CacheManagedCertificate(ctx, domain)
	if err == nil {
		m.cache.Remove([]string{cert.Hash()}) // start checks a certificate for renewal only if it is not cached yet.
		err = cert.Leaf.VerifyHostname(domain)
	}
	if err == nil {
		return &cert.Certificate
	}
	if errors.Is(err, keyring.ErrUnknownKey) || errors.Is(err, keyring.ErrMissing) {
		m.log.Error("cannot decrypt stored certificate; to order a new one, delete the certificates directory", "domain", domain, "error", err)
	} else if !errors.Is(err, fs.ErrNotExist) {
		err = errors.Join(err, m.magic.Storage.Delete(ctx, certmagic.StorageKeys.SiteCert(m.magic.Issuers[0].IssuerKey(), domain)))
		m.log.Error("cannot read stored certificate; ordering a new one", "domain", domain, "error", err)
	}
	return nil
}

// start orders and renews certificates in the background, until stop. Further calls do nothing.
func (m *acmeManager) start(ctx context.Context) {
	if m.cancel != nil {
		return
	}
	ctx, m.cancel = context.WithCancel(ctx)
	if err := m.magic.ManageAsync(ctx, m.domains); err != nil {
		m.log.Error("cannot order certificates", "error", err)
	}
}

// stop cancels orders and renewals. Further calls do nothing.
func (m *acmeManager) stop() {
	if m.cancel != nil {
		m.cancel()
	}
	go m.stopOnce.Do(m.cache.Stop) // Stop blocks until a running renewal check has finished.
}

// certificate returns the current certificate of a domain, or nil. It reads only memory.
func (m *acmeManager) certificate(domain string) *tls.Certificate {
	if found := m.cache.AllMatchingCertificates(domain); len(found) > 0 {
		return &found[0].Certificate
	}
	return nil
}

// onEvent logs orders, and keeps their errors for Source.Warning.
func (m *acmeManager) onEvent(ctx context.Context, event string, data map[string]any) error {
	domain := data["identifier"]
	switch event {
	case "cert_obtaining":
		m.log.Info("ordering a certificate", "domain", domain)
	case "cert_obtained":
		m.failures.Delete(domain)
		m.log.Info("certificate issued", "domain", domain)
	case "cert_failed":
		if err, ok := data["error"].(error); ok && ctx.Err() == nil {
			why, do := explain(err)
			m.failures.Store(domain, fmt.Errorf("%s: %s", why, do))
			m.log.Error("certificate order failed", "domain", domain, "error", why, "do", do)
		}
	}
	return nil
}

// roots returns the root CAs that verify the ACME server, or nil to use the system roots.
func (c Config) roots() (*x509.CertPool, error) {
	if c.ACMERoots == "" {
		return nil, nil
	}
	text, err := keyfile.Read(c.ACMERoots)
	if err != nil {
		return nil, fmt.Errorf("tls.acme_roots: %w", err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("tls.acme_roots: %s contains no PEM certificate", c.ACMERoots)
	}
	return roots, nil
}

// explain returns the cause of a failed order and advice for the operator. The problem types are defined
// in RFC 8555 §6.7.
func explain(err error) (why, do string) {
	var problem acme.Problem
	var unreached *url.Error
	do = "fix the problem, then send SIGHUP to retry immediately"
	switch {
	case errors.As(err, &unreached), errors.Is(err, context.DeadlineExceeded):
		return err.Error(), "check that this server can reach the ACME server and trusts its certificate"
	case !errors.As(err, &problem):
		return err.Error(), do
	}
	kind := strings.TrimPrefix(problem.Type, acme.ProblemTypeNamespace)
	switch kind {
	case "dns":
		do = "add an A or AAAA record that points the domain to this server"
	case "connection", "tls", "unauthorized", "incorrectResponse":
		do = "check that port 443 of the domain reaches this server's listen.ws, that no firewall blocks it and that no proxy terminates TLS in front of it"
	case "caa":
		do = "allow the ACME server in the CAA records of the domain"
	case "externalAccountRequired":
		do = "use an ACME server that does not require an external account, or get the certificate with another program and set tls.cert and tls.key to its files"
	case "rateLimited":
		do = "wait for the server to retry automatically"
	}
	return fmt.Sprintf("the ACME server returned %s: %s", kind, problem.Detail), do
}
