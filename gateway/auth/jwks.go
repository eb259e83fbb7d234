package auth

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/go-jose/go-jose/v4"
)

// MaxJWKSKeys limits the number of keys in a JWKS file. Key rotation needs only two or three.
const MaxJWKSKeys = 100

// ParseJWKS returns the verification keys in a JSON Web Key Set. It skips encryption keys and unsupported
// key types, as RFC 7517 §5 recommends. It returns an error if the set contains a private key or a secret.
func ParseJWKS(text []byte) ([]Key, error) {
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.Unmarshal(text, &set); err != nil {
		return nil, fmt.Errorf("not a JWKS: %w", err)
	}
	if len(set.Keys) > MaxJWKSKeys {
		return nil, fmt.Errorf("found %d keys; at most %d are accepted", len(set.Keys), MaxJWKSKeys)
	}
	var keys []Key
	for i, jwk := range set.Keys {
		key, usable, err := parseJWK(jwk)
		if err != nil {
			return nil, fmt.Errorf("key %d: %w", i+1, err)
		}
		if usable {
			keys = append(keys, key)
		}
	}
	if len(keys) == 0 {
		return nil, errors.New("found no key for EdDSA, ES256 or RS256 signatures")
	}
	return keys, nil
}

// parseJWK parses one JSON Web Key. usable is false if the key's use or algorithm is unsupported.
func parseJWK(text []byte) (key Key, usable bool, err error) {
	var members struct{ Kty, Crv, Use, Kid, X, E, K, D string }
	if err := json.Unmarshal(text, &members); err != nil {
		return Key{}, false, err
	}
	switch m := members; {
	case m.D != "":
		return Key{}, false, errors.New("found a private key; the file must contain only public keys")
	case m.K != "" || m.Kty == "oct":
		return Key{}, false, errors.New("found a secret; store HS256 secrets in separate files")
	case len(m.Kid) > maxKidBytes:
		return Key{}, false, fmt.Errorf("kid is longer than %d bytes", maxKidBytes)
	case m.Use != "" && m.Use != "sig", m.Kty != "RSA" && m.Crv != "P-256" && m.Crv != "Ed25519":
		return Key{}, false, nil
	// go-jose would silently pad or truncate x and e.
	case m.Kty == "OKP" && len(m.X) != base64.RawURLEncoding.EncodedLen(ed25519.PublicKeySize):
		return Key{}, false, fmt.Errorf("x must be %d bytes in base64url", ed25519.PublicKeySize)
	case len(m.E) > base64.RawURLEncoding.EncodedLen(4):
		return Key{}, false, errors.New("RSA exponent is too long")
	}
	var jwk jose.JSONWebKey
	if err := jwk.UnmarshalJSON(text); err != nil {
		return Key{}, false, err
	}
	if key, err = publicKey(jwk.KeyID, jwk.Key); err != nil {
		return Key{}, false, err
	}
	// An RSA key may be for RS512 or PS256, which are not supported. RFC 9864 uses the
	// name Ed25519 where the older RFC 8037 uses EdDSA.
	alg := jwk.Algorithm
	return key, alg == "" || alg == key.Algorithm || alg == "Ed25519" && key.Algorithm == EdDSA, nil
}
