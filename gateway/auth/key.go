package auth

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/subtle"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"sync/atomic"
)

// The algorithms that a key can be bound to, by their names in a token. "none" is
// deliberately missing.
const (
	EdDSA = "EdDSA"
	HS256 = "HS256"
	RS256 = "RS256"
	ES256 = "ES256"
)

// minSecretBytes is the minimum length of a secret for HS256: the length of the hash, as
// RFC 7518 §3.2 requires. A shorter secret could be guessed from a single token.
const minSecretBytes = 32

// minRSABits is the minimum of RFC 7518 §3.3. maxRSABits keeps verification fast: with a
// huge key, each token would take a second.
const (
	minRSABits = 2048
	maxRSABits = 8192
)

// A Key verifies tokens of exactly one algorithm. The functions that make a Key check
// that its material fits the algorithm.
type Key struct {
	ID        string // the key id (kid) in tokens; empty: tokens need not have one
	Algorithm string
	material  any        // ed25519.PublicKey, *rsa.PublicKey, *ecdsa.PublicKey; []byte for HS256
	own       bool       // the server signs access tokens with it
	keyStatus *KeyStatus // set by the Verifier that has the key
}

// KeyStatus reports whether a key was removed from its tenant. A connection holds the KeyStatus of
// its token's key and is closed when the key is revoked. A nil KeyStatus is never revoked.
type KeyStatus struct {
	revoked atomic.Bool
	own     bool // as in its Key
}

// Revoked reports whether the tenant no longer has the key.
func (s *KeyStatus) Revoked() bool { return s != nil && s.revoked.Load() }

// Revoke marks the key as removed.
func (s *KeyStatus) Revoke() { s.revoked.Store(true) }

// same reports whether both keys have the same id and the same material.
func (k Key) same(other Key) bool { return k.ID == other.ID && k.equal(other) }

// equal reports whether both keys verify the same signatures. Their ids may differ.
func (k Key) equal(other Key) bool {
	if secret, ok := k.material.([]byte); ok {
		theirs, ok := other.material.([]byte)
		return ok && subtle.ConstantTimeCompare(secret, theirs) == 1
	}
	public, ok := k.material.(interface{ Equal(crypto.PublicKey) bool })
	return ok && public.Equal(other.material)
}

// check returns an error if the material does not fit the algorithm.
func (k Key) check() error {
	var fits bool
	switch material := k.material.(type) {
	case ed25519.PublicKey:
		fits = k.Algorithm == EdDSA && len(material) == ed25519.PublicKeySize
	case *rsa.PublicKey:
		fits = k.Algorithm == RS256
	case *ecdsa.PublicKey:
		fits = k.Algorithm == ES256
	case []byte:
		fits = k.Algorithm == HS256 && len(material) >= minSecretBytes
	}
	if !fits {
		return fmt.Errorf("the key %q cannot be used with %q", k.ID, k.Algorithm)
	}
	return nil
}

// OwnKey returns the key that verifies tokens signed by Mint with private.
func OwnKey(private ed25519.PrivateKey) Key {
	return Key{Algorithm: EdDSA, material: private.Public().(ed25519.PublicKey)}
}

// SecretKey makes a key for HS256. Line ends after the secret are removed, because
// editors add them.
func SecretKey(secret []byte) (Key, error) {
	secret = bytes.TrimRight(secret, "\r\n")
	if bytes.Contains(secret, []byte("-----BEGIN ")) {
		return Key{}, errors.New("it is a PEM key, but a secret for HS256 must be random bytes")
	}
	if len(secret) < minSecretBytes {
		return Key{}, fmt.Errorf("a secret for HS256 must have at least %d bytes, and this has %d; make one with `openssl rand -hex 32`",
			minSecretBytes, len(secret))
	}
	return Key{Algorithm: HS256, material: bytes.Clone(secret)}, nil
}

// PublicKey makes a key for the algorithm EdDSA, RS256 or ES256 from a PEM block "PUBLIC
// KEY".
func PublicKey(algorithm string, text []byte) (Key, error) {
	block, rest := pem.Decode(text)
	switch {
	case block == nil:
		return Key{}, errors.New("it has no PEM block")
	case block.Type != "PUBLIC KEY":
		return Key{}, fmt.Errorf("its PEM block is a %q; it must be a \"PUBLIC KEY\", and a private key must not be here", block.Type)
	case len(bytes.TrimSpace(rest)) > 0:
		return Key{}, errors.New("it has more than one PEM block")
	}
	public, err := x509.ParsePKIXPublicKey(block.Bytes)
	if err != nil {
		return Key{}, fmt.Errorf("read its public key: %w", err)
	}
	key, err := publicKey("", public)
	if err != nil {
		return Key{}, err
	}
	if key.Algorithm != algorithm {
		return Key{}, fmt.Errorf("it has a key for %s, not for %s", key.Algorithm, algorithm)
	}
	return key, nil
}

// publicKey makes a Key, bound to the only algorithm supported for this type of public
// key.
func publicKey(id string, public any) (Key, error) {
	switch public := public.(type) {
	case ed25519.PublicKey:
		return Key{ID: id, Algorithm: EdDSA, material: public}, nil
	case *ecdsa.PublicKey:
		if public.Curve != elliptic.P256() {
			return Key{}, fmt.Errorf("its curve is %s; ES256 needs P-256", public.Curve.Params().Name)
		}
		return Key{ID: id, Algorithm: ES256, material: public}, nil
	case *rsa.PublicKey:
		if bits := public.N.BitLen(); bits < minRSABits || bits > maxRSABits {
			return Key{}, fmt.Errorf("it has an RSA key of %d bits; %d to %d are accepted", bits, minRSABits, maxRSABits)
		}
		if public.E < 3 || public.E%2 == 0 {
			return Key{}, errors.New("its RSA exponent is not an odd number of at least 3")
		}
		return Key{ID: id, Algorithm: RS256, material: public}, nil
	default:
		return Key{}, fmt.Errorf("it has a %T; Ed25519, P-256 and RSA keys are accepted", public)
	}
}
