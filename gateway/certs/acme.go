package certs

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/acme"

	"kith/storage/keyfile"
)

const (
	// orderTimeout bounds a whole order. 5 min: Let's Encrypt needs seconds.
	orderTimeout = 5 * time.Minute
	// requestTimeout bounds one request to the ACME server.
	requestTimeout = 30 * time.Second
	// maxRetries is how often one request is retried during an order. Five retries take 15 s.
	maxRetries = 5
	// keyType is the PEM type of the keys that are made here.
	keyType = "PRIVATE KEY"
)

// issue orders a certificate from an ACME server. As proof of control the ACME server
// connects to port 443 of the domain, where s.certificate answers it. The returned PEM
// text has the private key first, then the certificates.
func (s *Source) issue(ctx context.Context, o order) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()
	client, err := s.client(ctx, o.config)
	if err != nil {
		return nil, err
	}
	defer client.HTTPClient.CloseIdleConnections()
	placed, err := client.AuthorizeOrder(ctx, acme.DomainIDs(o.domain))
	if err != nil {
		return nil, fmt.Errorf("order: %w", err)
	}
	for _, at := range placed.AuthzURLs {
		if err := s.authorize(ctx, client, o.domain, at); err != nil {
			return nil, err
		}
	}
	if placed, err = client.WaitOrder(ctx, placed.URI); err != nil {
		return nil, fmt.Errorf("wait for the order: %w", err)
	}
	key, text, err := newKey()
	if err != nil {
		return nil, err
	}
	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: []string{o.domain}}, key)
	if err != nil {
		return nil, fmt.Errorf("make a request: %w", err)
	}
	chain, _, err := client.CreateCertFromOrder(ctx, placed, request, true)
	if err != nil {
		return nil, fmt.Errorf("fetch the certificate: %w", err)
	}
	for _, der := range chain {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return text, nil
}

// authorize proves to an ACME server that a domain leads to this server.
func (s *Source) authorize(ctx context.Context, client *acme.Client, domain, at string) error {
	authorization, err := client.GetAuthorization(ctx, at)
	if err != nil {
		return fmt.Errorf("get the authorization: %w", err)
	}
	if authorization.Status == acme.StatusValid {
		return nil // An earlier proof is still valid.
	}
	i := slices.IndexFunc(authorization.Challenges, func(c *acme.Challenge) bool { return c.Type == "tls-alpn-01" })
	if i < 0 {
		return errors.New("the ACME server does not support the tls-alpn-01 challenge: get the certificate with another program and set tls.cert and tls.key to its files")
	}
	proof, err := client.TLSALPN01ChallengeCert(authorization.Challenges[i].Token, domain)
	if err != nil {
		return fmt.Errorf("make a proof: %w", err)
	}
	s.challenges.Store(domain, &proof)
	defer s.challenges.Delete(domain)
	if _, err := client.Accept(ctx, authorization.Challenges[i]); err != nil {
		return fmt.Errorf("offer the proof: %w", err)
	}
	if _, err := client.WaitAuthorization(ctx, at); err != nil {
		return fmt.Errorf("prove that the domain leads here: %w", err)
	}
	return nil
}

// client returns a client for the configured ACME server, and registers its account
// there if necessary.
func (s *Source) client(ctx context.Context, c Config) (*acme.Client, error) {
	key, err := s.accountKey(filepath.Join(s.folder(c), "account.key"))
	if err != nil {
		return nil, fmt.Errorf("the key of the ACME account: %w", err)
	}
	roots, err := c.roots()
	if err != nil {
		return nil, err
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = &tls.Config{RootCAs: roots}
	client := &acme.Client{
		Key: key, DirectoryURL: cmp.Or(c.ACMEDirectory, acme.LetsEncryptURL), UserAgent: "kith",
		HTTPClient: &http.Client{Transport: transport, Timeout: requestTimeout}, RetryBackoff: backoff,
	}
	// The operator accepted the terms by setting tls.domains.
	if _, err := client.Register(ctx, &acme.Account{}, acme.AcceptTOS); err != nil && !errors.Is(err, acme.ErrAccountAlreadyExists) {
		return nil, fmt.Errorf("open an account: %w", err)
	}
	return client, nil
}

// backoff returns how long to wait before the nth retry of a request, or 0 to give up.
// It gives up on 429 (rate limited): the next order tries again.
func backoff(n int, _ *http.Request, resp *http.Response) time.Duration {
	switch {
	case n > maxRetries || resp.StatusCode == http.StatusTooManyRequests:
		return 0
	case resp.StatusCode == http.StatusBadRequest:
		return time.Millisecond // The nonce had expired; the response brought a new one.
	}
	return time.Duration(n) * time.Second
}

// accountKey reads the key of the ACME account, or makes one.
func (s *Source) accountKey(path string) (*ecdsa.PrivateKey, error) {
	text, err := keyfile.ReadPrivate(path)
	if errors.Is(err, fs.ErrNotExist) {
		if _, text, err = newKey(); err == nil {
			err = keyfile.Make(path, text)
		}
	}
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, fmt.Errorf("%s has no key in PEM: remove the file, and the server opens a new account", path)
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("%s: %w: remove the file, and the server opens a new account", path, err)
	}
	private, ok := key.(*ecdsa.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("%s has a %T: remove the file, and the server opens a new account", path, key)
	}
	return private, nil
}

// newKey makes a private key and its PEM text.
func newKey() (*ecdsa.PrivateKey, []byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("make a key: %w", err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, nil, fmt.Errorf("encode a key: %w", err)
	}
	return key, pem.EncodeToMemory(&pem.Block{Type: keyType, Bytes: der}), nil
}

// roots returns the certificates that the ACME server's certificate is checked against.
// Nil means those of the system.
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
		return nil, fmt.Errorf("tls.acme_roots: %s has no certificate in PEM", c.ACMERoots)
	}
	return roots, nil
}

// explain says why an order failed, and what the operator can do.
func explain(err error) (why, do string) {
	refusal := refusalIn(err)
	var unreached *url.Error
	switch {
	case errors.As(err, &unreached), errors.Is(err, context.DeadlineExceeded):
		return err.Error(), "check that this server can reach the ACME server and trusts its certificate"
	case refusal == nil:
		return err.Error(), "fix it and send SIGHUP to try again at once"
	}
	kind := refusal.ProblemType[strings.LastIndexByte(refusal.ProblemType, ':')+1:]
	switch kind {
	case "dns":
		do = "give the domain an A or AAAA record with the address of this server"
	case "connection", "tls", "unauthorized", "incorrectResponse":
		do = "check that port 443 of the domain leads to listen.ws of this server, that no firewall blocks it and that no proxy terminates TLS in front of it"
	case "caa":
		do = "allow the ACME server in the CAA records of the domain"
	case "externalAccountRequired":
		do = "use an ACME server that does not require an external account, or get the certificate with another program and set tls.cert and tls.key to its files"
	case "rateLimited":
		do = "wait; the server tries again by itself"
	default:
		do = "fix it and send SIGHUP to try again at once"
	}
	return fmt.Sprintf("the ACME server says %s: %s", kind, refusal.Detail), do
}

// refusalIn returns the ACME server's error response that err contains, or nil.
func refusalIn(err error) *acme.Error {
	var refusal *acme.Error
	var authorization *acme.AuthorizationError
	var order *acme.OrderError
	switch {
	case errors.As(err, &refusal):
		return refusal
	case errors.As(err, &authorization) && errors.As(errors.Join(authorization.Errors...), &refusal):
		return refusal
	case errors.As(err, &order):
		return order.Problem
	}
	return nil
}
