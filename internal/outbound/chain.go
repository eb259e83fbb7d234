package outbound

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"time"
)

// maxIntermediates limits the intermediate certificates accepted from an untrusted server. Real chains
// have one or two. Without a limit, a crafted chain could make crypto/x509 check 100 signatures, which
// takes 250 ms.
const maxIntermediates = 4

// dialUntrusted returns a DialTLSContext function for user-supplied URLs. It limits the cost of
// certificate verification.
func dialUntrusted(t *http.Transport) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		raw, err := t.DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		config := t.TLSClientConfig.Clone()
		config.ServerName = host
		config.InsecureSkipVerify = true // VerifyConnection checks the certificate instead.
		config.VerifyConnection = func(s tls.ConnectionState) error { return verify(s.PeerCertificates, host, config.RootCAs) }
		ctx, cancel := context.WithTimeout(ctx, t.TLSHandshakeTimeout)
		defer cancel()
		conn := tls.Client(raw, config)
		if err := conn.HandshakeContext(ctx); err != nil {
			return nil, errors.Join(err, raw.Close())
		}
		return conn, nil
	}
}

// verify validates a certificate chain like crypto/tls, but uses at most one intermediate per subject, so
// that there is only one path to check.
func verify(sent []*x509.Certificate, host string, roots *x509.CertPool) error {
	between := x509.NewCertPool()
	named := map[string]bool{}
	now := time.Now()
	for _, c := range sent[1:] {
		if name := string(c.RawSubject); !named[name] && len(named) < maxIntermediates && now.Before(c.NotAfter) {
			named[name] = true
			between.AddCert(c)
		}
	}
	if _, err := sent[0].Verify(x509.VerifyOptions{DNSName: host, Roots: roots, Intermediates: between}); err != nil {
		return &tls.CertificateVerificationError{UnverifiedCertificates: sent, Err: err}
	}
	return nil
}
