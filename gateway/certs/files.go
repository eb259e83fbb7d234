package certs

import (
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"kith.example/storage/keyfile"
)

// readFiles loads the certificate from the configured files. It accepts an expired certificate only if no
// other is loaded. The caller must hold mu once s is shared.
func (s *Source) readFiles() error {
	s.read = revisionOf(s.config)
	cert, err := readPair(s.config)
	if err != nil {
		return err
	}
	if err := checkValidity(cert, s.deps.Now()); err != nil {
		err = fmt.Errorf("tls.cert: %s: %w", s.config.Cert, err)
		if s.current.Load().first() != nil {
			return err
		}
		s.deps.Log.Error("serving an expired or not yet valid certificate because no other is available", "error", err)
	}
	if lacksIssuer(cert) {
		s.deps.Log.Warn(missingIssuerAdvice)
	}
	s.publish(&certSet{fallback: cert})
	return nil
}

// replaceFiles reads the files again and starts using the certificate if it is valid.
// The caller holds mu.
func (s *Source) replaceFiles() {
	s.fileError = s.readFiles()
	if s.fileError == nil {
		s.deps.Log.Info("certificate reloaded", "expires", s.current.Load().first().Leaf.NotAfter)
		return
	}
	s.deps.Log.Error("cannot load certificate files; keeping the previous certificate", "error", s.fileError)
	s.publish(&certSet{fallback: s.current.Load().first()}) // The configuration may have changed from domains to files.
}

// pollFiles reloads the files if they have changed. To avoid reading a partial write, it waits until they
// are the same in two consecutive polls. The caller holds mu.
func (s *Source) pollFiles() {
	now := revisionOf(s.config)
	if now != s.read && now == s.found {
		s.replaceFiles()
	}
	s.found = now
}

// readPair reads a certificate and its private key, and checks that they match.
func readPair(c Config) (*tls.Certificate, error) {
	cert, err := keyfile.Read(c.Cert)
	if err != nil {
		return nil, fmt.Errorf("tls.cert: %w", err)
	}
	key, err := keyfile.Read(c.Key)
	if err != nil {
		return nil, fmt.Errorf("tls.key: %w", err)
	}
	const half = "in PEM format, or is truncated: copy the whole file again"
	switch {
	case !strings.Contains(string(cert), "-----END CERTIFICATE-----"):
		return nil, fmt.Errorf("tls.cert: %s has no certificate %s", c.Cert, half)
	case !strings.Contains(string(key), "PRIVATE KEY-----") || !strings.Contains(string(key), "-----END "):
		return nil, fmt.Errorf("tls.key: %s has no private key %s", c.Key, half)
	case strings.Contains(string(key), "ENCRYPTED"):
		return nil, fmt.Errorf("tls.key: %s is encrypted with a passphrase, which is not supported: decrypt it with `openssl pkey -in %[1]s -out NEW`", c.Key)
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil, fmt.Errorf("tls.cert: %s and the key in %s do not match (%w): use the key that the certificate was issued for; "+
			"the server's certificate must be the first in its file", c.Cert, c.Key, err)
	}
	return &pair, nil
}

// checkValidity returns an error if a certificate has expired or is not valid yet.
func checkValidity(cert *tls.Certificate, now time.Time) error {
	switch {
	case now.After(cert.Leaf.NotAfter):
		return fmt.Errorf("the certificate expired on %s, so clients will reject it: renew it", minute(cert.Leaf.NotAfter))
	case now.Before(cert.Leaf.NotBefore):
		return fmt.Errorf("the certificate is not valid before %s, so clients will reject it: check the system clock", minute(cert.Leaf.NotBefore))
	}
	return nil
}

func minute(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 MST") }

const missingIssuerAdvice = "tls.cert contains no intermediate certificate, which many clients require: " +
	"append the issuer's certificate, or use a file with the full chain (certbot: fullchain.pem)"

// lacksIssuer reports whether the chain appears to be missing an intermediate certificate: it contains
// only the leaf, and the leaf has an issuer URL.
func lacksIssuer(cert *tls.Certificate) bool {
	return len(cert.Certificate) == 1 && len(cert.Leaf.IssuingCertificateURL) > 0
}

// Check returns an error if the configured files are unusable or the certificate is not valid at now.
func (c Config) Check(now time.Time) error {
	if len(c.Domains) > 0 {
		_, err := c.roots()
		return err
	}
	if !c.Set() {
		return nil
	}
	cert, err := readPair(c)
	if err != nil {
		return err
	}
	if err := checkValidity(cert, now); err != nil {
		return fmt.Errorf("tls.cert: %s: %w", c.Cert, err)
	}
	if lacksIssuer(cert) {
		return errors.New(missingIssuerAdvice)
	}
	return nil
}

// fileRevision is a value that changes whenever the certificate or key file changes.
type fileRevision string

func revisionOf(c Config) fileRevision {
	var b strings.Builder
	for _, path := range []string{c.Cert, c.Key} {
		if info, err := os.Stat(path); err != nil {
			fmt.Fprintln(&b, err)
		} else {
			fmt.Fprintln(&b, path, info.Size(), info.ModTime().UnixNano())
		}
	}
	return fileRevision(b.String())
}
