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

// maxIntermediates bounds the certificates between that of a stranger's server and a root. 4: real chains have one or two. Go
// would check a hundred signatures of made-up ones, which takes a quarter of a second.
const maxIntermediates = 4

// dialUntrusted is DialTLSContext of a transport to servers that users choose.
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
		config.ServerName, config.InsecureSkipVerify = host, true // The next line verifies.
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

// verify is what package tls does, but with one intermediate at most for each name, so that there is one path to try.
func verify(sent []*x509.Certificate, host string, roots *x509.CertPool) error {
	between, named, now := x509.NewCertPool(), map[string]bool{}, time.Now()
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
