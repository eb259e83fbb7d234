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

// Supported signature algorithms, as named in a token's alg header. "none" is deliberately omitted.
const (
	EdDSA = "EdDSA"
	HS256 = "HS256"
	RS256 = "RS256"
	ES256 = "ES256"
)

// minSecretBytes is the minimum length of a secret for HS256: the length of the hash, as
// RFC 7518 §3.2 requires. A shorter secret could be guessed from a single token.
const minSecretBytes = 32

// Limits on the size of RSA keys. RFC 7518 §3.3 requires the minimum. The maximum keeps verification fast,
// since a huge key could take a second per token.
const (
	minRSABits = 2048
	maxRSABits = 8192
)

// The limits of CheckCost. A check then takes at most a few times as long as with EdDSA.
const (
	maxUntrustedRSABits = 4096
	usualRSAExponent    = 65537
)

// A Key verifies tokens signed with exactly one algorithm. Its constructors check that the key material
// matches the algorithm.
type Key struct {
	ID        string // matches a token's kid header; if empty, the header is optional
	Algorithm string
	// MinIssued is the earliest accepted "iat" claim in Unix seconds. If it is not zero, the claim is
	// required. It excludes tokens that the key signed for a deleted tenant with the same name.
	MinIssued int64
	material  any        // ed25519.PublicKey, *rsa.PublicKey, *ecdsa.PublicKey; []byte or withheldSecret for HS256
	own       bool       // whether the server signs access tokens with this key
	keyStatus *KeyStatus // set when the key is added to a Verifier
}

// KeyStatus reports whether a key was removed from its tenant. A connection holds the KeyStatus of
// its token's key and is closed when the key is revoked. A nil KeyStatus is never revoked.
type KeyStatus struct {
	revoked atomic.Bool
	own     bool // see Key.own
}

// Revoked reports whether the key has been removed from its tenant.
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
	if hash, ok := k.material.(withheldSecret); ok {
		return hash == other.material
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
	case withheldSecret:
		fits = k.Algorithm == HS256
	case []byte:
		fits = k.Algorithm == HS256 && len(material) >= minSecretBytes
	}
	if !fits {
		return fmt.Errorf("the key %q cannot be used with %q", k.ID, k.Algorithm)
	}
	return nil
}

// CheckCost returns an error if a forged token would cost too much CPU time with k. Use it for keys that do not come
// from the operator.
func (k Key) CheckCost() error {
	public, ok := k.material.(*rsa.PublicKey)
	if ok && (public.N.BitLen() > maxUntrustedRSABits || public.E != usualRSAExponent) {
		return fmt.Errorf("an RSA key must have at most %d bits and the exponent %d", maxUntrustedRSABits, usualRSAExponent)
	}
	return nil
}

// OwnKey returns the key that verifies tokens signed by Mint with private.
func OwnKey(private ed25519.PrivateKey) Key {
	return Key{Algorithm: EdDSA, material: private.Public().(ed25519.PublicKey)}
}

// SecretKey returns an HS256 key for a secret of at least 32 bytes. It trims trailing newlines, which
// editors often add.
func SecretKey(secret []byte) (Key, error) {
	secret = bytes.TrimRight(secret, "\r\n")
	if bytes.Contains(secret, []byte("-----BEGIN ")) {
		return Key{}, errors.New("found a PEM key, but an HS256 secret must be random bytes")
	}
	if len(secret) < minSecretBytes {
		return Key{}, fmt.Errorf("an HS256 secret must be at least %d bytes, got %d; generate one with `openssl rand -hex 32`",
			minSecretBytes, len(secret))
	}
	return Key{Algorithm: HS256, material: bytes.Clone(secret)}, nil
}

// PublicKey parses a PEM "PUBLIC KEY" block into a key for algorithm, which must be EdDSA, RS256 or ES256.
func PublicKey(algorithm string, text []byte) (Key, error) {
	block, rest := pem.Decode(text)
	switch {
	case block == nil:
		return Key{}, errors.New("no PEM block found")
	case block.Type != "PUBLIC KEY":
		return Key{}, fmt.Errorf("found a %q PEM block; expected \"PUBLIC KEY\" (do not use a private key here)", block.Type)
	case len(bytes.TrimSpace(rest)) > 0:
		return Key{}, errors.New("found more than one PEM block")
	}
	public, err := x509.ParsePKIXPublicKey(block.Bytes)
	if err != nil {
		return Key{}, fmt.Errorf("parse public key: %w", err)
	}
	key, err := publicKey("", public)
	if err != nil {
		return Key{}, err
	}
	if key.Algorithm != algorithm {
		return Key{}, fmt.Errorf("found a key for %s, not for %s", key.Algorithm, algorithm)
	}
	return key, nil
}

// publicKey returns a Key bound to the one algorithm that is supported for the type of public.
func publicKey(id string, public any) (Key, error) {
	switch public := public.(type) {
	case ed25519.PublicKey:
		return Key{ID: id, Algorithm: EdDSA, material: public}, nil
	case *ecdsa.PublicKey:
		if public.Curve != elliptic.P256() {
			return Key{}, fmt.Errorf("unsupported curve %s; ES256 requires P-256", public.Curve.Params().Name)
		}
		return Key{ID: id, Algorithm: ES256, material: public}, nil
	case *rsa.PublicKey:
		if bits := public.N.BitLen(); bits < minRSABits || bits > maxRSABits {
			return Key{}, fmt.Errorf("the RSA key is %d bits; it must be %d to %d bits", bits, minRSABits, maxRSABits)
		}
		if public.E < 3 || public.E%2 == 0 {
			return Key{}, errors.New("the RSA exponent must be odd and at least 3")
		}
		return Key{ID: id, Algorithm: RS256, material: public}, nil
	default:
		return Key{}, fmt.Errorf("unsupported key type %T; use Ed25519, P-256 or RSA", public)
	}
}
