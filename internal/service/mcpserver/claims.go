package mcpserver

import (
	"crypto/sha256"
	"encoding/base64"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"kith.example/actors/tenancy"
)

// A use is the purpose of a JWT. Each use has its own key, so that no JWT can pass for another.
type use string

const (
	useClientID use = "client id"
	useRequest  use = "request" // an authorization request, not yet validated
	useTicket   use = "ticket"  // a validated authorization request
	useCode     use = "code"
	useAccess   use = "access token"
	useRefresh  use = "refresh token"
)

// claims is the content of every JWT that the service issues. Subject is the user's ID. The holder can read it.
type claims struct {
	jwt.RegisteredClaims

	Name         string   `json:"name,omitempty"` // of the client
	RedirectURIs []string `json:"redirect_uris,omitempty"`
	Query        string   `json:"query,omitempty"`  // of the authorization request
	Client       string   `json:"client,omitempty"` // the digest of the client ID
	RedirectURI  string   `json:"redirect_uri,omitempty"`
	State        string   `json:"state,omitempty"`
	Challenge    string   `json:"challenge,omitempty"` // for PKCE
	WantsWrite   bool     `json:"wants_write,omitempty"`
	Agent        string   `json:"agent,omitempty"`
	Rotations    uint32   `json:"rotations,omitempty"`
}

// sign returns c as a JWT that expires after ttl, or never if ttl is zero.
func (s *Service) sign(t *tenancy.Tenant, u use, ttl time.Duration, c claims) string {
	if ttl != 0 {
		c.ExpiresAt = jwt.NewNumericDate(s.Node.Now().Add(ttl))
	}
	signed, err := jwt.NewWithClaims(jwt.SigningMethodHS256, c).SignedString(s.key(t, u))
	if err != nil {
		panic(err) // Unreachable: the claims are strings and numbers, and the key is a byte slice.
	}
	return signed
}

// verify returns the claims of an unexpired JWT that sign has issued for the same tenant and use.
func (s *Service) verify(t *tenancy.Tenant, u use, signed string) (c claims, ok bool) {
	key := func(*jwt.Token) (any, error) { return s.key(t, u), nil }
	_, err := jwt.ParseWithClaims(signed, &c, key, jwt.WithValidMethods([]string{jwt.SigningMethodHS256.Alg()}), jwt.WithTimeFunc(s.Node.Now))
	return c, err == nil
}

// key includes the tenant's link secret, because the store's secret is also in backups.
func (s *Service) key(t *tenancy.Tenant, u use) []byte {
	return []byte(s.Secret.HashedName(t.Number, "mcp "+string(u), t.Policy.LinkSecret))
}

// digest shortens a client ID, which can be long, for use in a token.
func digest(clientID string) string {
	sum := sha256.Sum256([]byte(clientID))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}
