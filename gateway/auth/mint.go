package auth

import (
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"kith.example/actors/entity"
)

// Claims are the claims of a token, for Mint and for display. Times are Unix seconds.
type Claims struct {
	User     string `json:"sub"`
	Tenant   string `json:"tenant"`
	Device   string `json:"device"`
	Audience string `json:"aud,omitempty"`
	IssuedAt int64  `json:"iat"`
	Expires  int64  `json:"exp"`
}

// Mint signs a token with the given claims, using EdDSA. It is intended for operators: an app that manages
// its own accounts signs its own tokens.
func Mint(private ed25519.PrivateKey, c Claims) (string, error) {
	return c.sign(jwt.SigningMethodEdDSA, private)
}

// AccessKey derives the key that verifies access tokens from the built-in sign-in. Only this server
// verifies those tokens, so they use HS256, which saves 40 µs per signature and 100 µs per verification.
func AccessKey(private ed25519.PrivateKey) Key {
	secret := sha256.Sum256(append([]byte("access tokens "), private.Seed()...))
	return Key{Algorithm: HS256, material: secret[:], own: true}
}

// MintAccess signs a token that AccessKey verifies.
func MintAccess(private ed25519.PrivateKey, c Claims) (string, error) {
	return c.sign(jwt.SigningMethodHS256, AccessKey(private).material)
}

func (c Claims) sign(method jwt.SigningMethod, key any) (string, error) {
	switch {
	case !entity.ValidUserID(c.User):
		return "", fmt.Errorf("%q is not a user id: %s", c.User, entity.UserIDRule)
	case !entity.ValidDevice(c.Device):
		return "", fmt.Errorf("%q is not a device: %s", c.Device, entity.DeviceRule)
	case c.Expires <= c.IssuedAt:
		return "", fmt.Errorf("the token would expire at %s, before it is issued", time.Unix(c.Expires, 0).UTC())
	}
	claims := jwt.MapClaims{"sub": c.User, "tenant": c.Tenant, "device": c.Device, "iat": c.IssuedAt, "exp": c.Expires}
	if c.Audience != "" {
		claims["aud"] = c.Audience
	}
	token, err := jwt.NewWithClaims(method, claims).SignedString(key)
	if err != nil {
		return "", fmt.Errorf("sign the token: %w", err)
	}
	return token, nil
}
