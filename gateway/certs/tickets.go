package certs

import (
	"bytes"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"strconv"
	"sync"
	"time"
)

// The keys of TLS 1.3 session tickets are derived from the certificate's private key and the date. A session therefore
// resumes after a restart, and on every server with the same certificate. Gateways store nothing but already have that
// key, so no other secret must be distributed. This keeps forward secrecy, because each resumption includes a new key
// exchange (RFC 8446 §4.2.9).
//
// A TLS 1.2 ticket contains the secret of its recorded traffic, so it is encrypted with a random key of this process.

const (
	// ticketKeyPeriod is how long one key encrypts new tickets.
	ticketKeyPeriod = 24 * time.Hour
	// oldTicketKeys is the number of earlier keys that still decrypt tickets. A ticket is valid for up to seven days.
	oldTicketKeys = 7
)

// ticketKeys holds the keys for session tickets. Each tls.Config is used only to encrypt and decrypt tickets.
type ticketKeys struct {
	random tls.Config // crypto/tls creates and rotates its keys

	mu          sync.Mutex // guards the fields below
	derived     *tls.Config
	period      int64            // for which derived was made
	certificate *tls.Certificate // from which derived was made
	replaced    *tls.Certificate // the certificate before it, or nil
}

func (s *Source) wrapSession(conn tls.ConnectionState, session *tls.SessionState) ([]byte, error) {
	return s.ticketKeysFor(conn).EncryptTicket(conn, session)
}

func (s *Source) unwrapSession(ticket []byte, conn tls.ConnectionState) (*tls.SessionState, error) {
	return s.ticketKeysFor(conn).DecryptTicket(ticket, conn)
}

func (s *Source) ticketKeysFor(conn tls.ConnectionState) *tls.Config {
	if conn.Version < tls.VersionTLS13 {
		return &s.tickets.random
	}
	return s.tickets.derive(s.current.Load().first(), s.deps.Now().UnixMilli()/ticketKeyPeriod.Milliseconds())
}

// derive returns the keys of a period. They also accept tickets of the certificate that cert has replaced.
func (k *ticketKeys) derive(cert *tls.Certificate, period int64) *tls.Config {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.certificate == nil || !bytes.Equal(cert.Certificate[0], k.certificate.Certificate[0]) {
		k.replaced = k.certificate
		k.certificate = cert
	} else if period == k.period {
		return k.derived
	}
	k.period = period
	k.derived = new(tls.Config)
	if keys := append(deriveTicketKeys(cert, period), deriveTicketKeys(k.replaced, period)...); len(keys) > 0 {
		k.derived.SetSessionTicketKeys(keys)
	}
	return k.derived
}

// deriveTicketKeys returns the period's key, followed by the other keys that are accepted. It returns none if cert is
// nil, or if its private key cannot be exported.
func deriveTicketKeys(cert *tls.Certificate, period int64) (keys [][32]byte) {
	if cert == nil {
		return nil
	}
	secret, err := x509.MarshalPKCS8PrivateKey(cert.PrivateKey)
	if err != nil {
		return nil
	}
	periods := []int64{period, period + 1} // Another server's clock may be ahead.
	for age := int64(1); age <= oldTicketKeys; age++ {
		periods = append(periods, period-age)
	}
	for _, p := range periods {
		key, err := hkdf.Key(sha256.New, secret, nil, "kith session ticket key "+strconv.FormatInt(p, 10), 32)
		if err != nil {
			return nil
		}
		keys = append(keys, [32]byte(key))
	}
	return keys
}
