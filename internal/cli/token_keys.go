package cli

import (
	"fmt"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"kith.example/gateway/auth"
	"kith.example/internal/config"
	"kith.example/storage/keyfile"
)

// signAsBackend signs claims for a tenant with configured keys, as its backend would. It uses the private key in
// keyFile or, if that is empty, the tenant's HS256 secret.
//
// It verifies the token as the server does, which detects a wrong key and finds the key's ID in a JWKS.
func signAsBackend(tenant config.Tenant, keyFile string, claims auth.Claims) (string, error) {
	method, signingKey, err := readSigningKey(tenant, keyFile, claims.Tenant)
	if err != nil {
		return "", err
	}
	keys, err := tenant.Keys.Load()
	if err != nil {
		return "", err
	}
	accepting := &auth.Tenant{Name: claims.Tenant, Audience: tenant.Audience, Keys: keys, Policy: &tenant.Policy}
	verifier := auth.NewVerifier(func(string) *auth.Tenant { return accepting }, func() time.Time { return time.Unix(claims.IssuedAt, 0) })
	failure := fmt.Errorf("tenant %s has no %s key that could verify %s", claims.Tenant, method.Alg(), keyFile)
	for _, key := range keys {
		if key.Algorithm != method.Alg() {
			continue
		}
		token, err := newToken(method, key.ID, claims).SignedString(signingKey)
		if err != nil {
			return "", fmt.Errorf("sign the token: %w", err)
		}
		_, _, rejected := verifier.Verify(token)
		if rejected == nil {
			return token, nil
		}
		failure = fmt.Errorf("tenant %s rejects the token: %w", claims.Tenant, rejected)
	}
	return "", failure
}

func newToken(method jwt.SigningMethod, keyID string, c auth.Claims) *jwt.Token {
	claims := jwt.MapClaims{"sub": c.User, "tenant": c.Tenant, "device": c.Device, "iat": c.IssuedAt, "exp": c.Expires}
	if c.Audience != "" {
		claims["aud"] = c.Audience
	}
	token := jwt.NewWithClaims(method, claims)
	if keyID != "" {
		token.Header["kid"] = keyID
	}
	return token
}

// readSigningKey returns the key that signAsBackend uses, and its algorithm.
func readSigningKey(tenant config.Tenant, keyFile, name string) (jwt.SigningMethod, any, error) {
	switch {
	case keyFile != "":
		return readPrivateKey(keyFile)
	case tenant.Keys.HS256 != "":
		secret, err := auth.ReadSecret(tenant.Keys.HS256)
		return jwt.SigningMethodHS256, secret, err
	}
	return nil, nil, fmt.Errorf("tenant %s has only public keys; pass its private key to kith token or kith load with "+
		"--signing-key FILE, or add a secret as keys.hs256", name)
}

// readPrivateKey reads a PEM file that only its owner can access.
func readPrivateKey(path string) (jwt.SigningMethod, any, error) {
	text, err := keyfile.ReadPrivate(path)
	if err != nil {
		return nil, nil, err
	}
	if key, err := jwt.ParseEdPrivateKeyFromPEM(text); err == nil {
		return jwt.SigningMethodEdDSA, key, nil
	}
	if key, err := jwt.ParseECPrivateKeyFromPEM(text); err == nil {
		return jwt.SigningMethodES256, key, nil
	}
	if key, err := jwt.ParseRSAPrivateKeyFromPEM(text); err == nil {
		return jwt.SigningMethodRS256, key, nil
	}
	return nil, nil, fmt.Errorf("%s has no unencrypted Ed25519, P-256 or RSA private key in PEM format", path)
}
