package server

import (
	"bytes"
	"cmp"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"maps"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// TokenOptions configure [Client.CreateToken]. The zero value is valid.
type TokenOptions struct {
	ExpiresIn time.Duration  // 0 means one hour
	Claims    map[string]any // more claims, such as "aud" or "birthdate"
}

// CreateToken signs an access token for a user's device. It makes no request.
func (c *Client) CreateToken(userID, deviceID string, opts TokenOptions) (string, error) {
	if userID == "" || deviceID == "" {
		return "", invalid("a token needs a user ID and a device ID")
	}
	method, key := signingMethod(c.SigningKey)
	if method == nil {
		return "", invalid("the SigningKey must be a non-empty secret or a private key; it is a %T", c.SigningKey)
	}
	now := time.Now()
	claims := jwt.MapClaims{}
	maps.Copy(claims, opts.Claims)
	claims["sub"] = userID
	claims["device"] = deviceID
	claims["iat"] = now.Unix()
	claims["exp"] = now.Add(cmp.Or(opts.ExpiresIn, time.Hour)).Unix()
	if c.Tenant != "" {
		claims["tenant"] = c.Tenant
	}
	token := jwt.NewWithClaims(method, claims)
	if c.KeyID != "" {
		token.Header["kid"] = c.KeyID
	}
	signed, err := token.SignedString(key)
	if err != nil {
		return "", invalid("sign the token: %v", err)
	}
	return signed, nil
}

// signingMethod returns a key's algorithm, and the key in the form that it takes. It returns nil for an unusable key.
func signingMethod(key any) (jwt.SigningMethod, any) {
	switch key := key.(type) {
	case string:
		return signingMethod([]byte(key))
	case []byte:
		if secret := bytes.TrimSpace(key); len(secret) > 0 { // Kith also ignores the line break at the end of a secret's file.
			return jwt.SigningMethodHS256, secret
		}
	case ed25519.PrivateKey:
		return jwt.SigningMethodEdDSA, key
	case *ecdsa.PrivateKey:
		return jwt.SigningMethodES256, key
	case *rsa.PrivateKey:
		return jwt.SigningMethodRS256, key
	}
	return nil, nil
}
