package certs_test

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"log/slog"
	"math/big"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"kith.example/gateway/certs"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// A pair is a certificate and its key, in PEM.
type pair struct{ cert, key []byte }

// newPair makes a self-signed certificate for name. It became valid an hour ago.
func newPair(t *testing.T, name string, key crypto.Signer, ends time.Time, change ...func(*x509.Certificate)) pair {
	t.Helper()
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, DNSNames: []string{name},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: ends, IsCA: true, BasicConstraintsValid: true,
	}
	for _, f := range change {
		f(template)
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	must(t, err)
	pkcs8, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	return pair{pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: pkcs8})}
}

func newKey(t *testing.T) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	return key
}

// goodPair makes a certificate that is valid for 90 days.
func goodPair(t *testing.T, name string) pair {
	t.Helper()
	return newPair(t, name, newKey(t), time.Now().Add(90*24*time.Hour))
}

// newFiles returns a Config with paths in a temporary directory. It does not create the files.
func newFiles(t *testing.T) certs.Config {
	dir := t.TempDir()
	return certs.Config{Cert: filepath.Join(dir, "cert.pem"), Key: filepath.Join(dir, "key.pem")}
}

func (p pair) write(t *testing.T, to certs.Config) {
	t.Helper()
	must(t, os.WriteFile(to.Cert, p.cert, 0o600))
	must(t, os.WriteFile(to.Key, p.key, 0o600))
}

// logBuffer is a log that a test can read while it is written.
type logBuffer struct {
	mu   sync.Mutex // guards the fields below
	text bytes.Buffer
}

func (l *logBuffer) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

// take returns the text logged since the last call.
func (l *logBuffer) take() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	defer l.text.Reset()
	return l.text.String()
}

func (l *logBuffer) logger() *slog.Logger { return slog.New(slog.NewTextHandler(l, nil)) }

// servedName returns the name in the certificate that a client gets if it requests the given
// name.
func servedName(t *testing.T, s *certs.Source, name string) string {
	t.Helper()
	cert, err := s.Config().GetCertificate(&tls.ClientHelloInfo{ServerName: name})
	must(t, err)
	return cert.Leaf.DNSNames[0]
}
