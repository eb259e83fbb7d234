package livefixes

import (
	"time"

	"github.com/golang-jwt/jwt/v5"

	"kith.example/actors/entity"
)

// claims are the contents of a token. The subject is the user.
type claims struct {
	jwt.RegisteredClaims
	share
	Tenant entity.Tenant `json:"tenant"`
	Device string        `json:"device"`
}

func (c *claims) caller() entity.Caller {
	return entity.Caller{Tenant: c.Tenant, User: c.Subject, Number: entity.UserNumber(c.Tenant, c.Subject), Device: c.Device}
}

// sign returns a token that expires with the live location.
func (s *Service) sign(owner entity.Caller, target share, until time.Time) (string, error) {
	c := claims{share: target, Tenant: owner.Tenant, Device: owner.Device}
	c.Subject = owner.User
	c.ExpiresAt = jwt.NewNumericDate(until)
	return jwt.NewWithClaims(jwt.SigningMethodHS256, c).SignedString(s.key(c.Tenant))
}

func (s *Service) verify(token string) (*claims, error) {
	c := &claims{}
	_, err := jwt.ParseWithClaims(token, c, func(*jwt.Token) (any, error) { return s.key(c.Tenant), nil },
		jwt.WithValidMethods([]string{jwt.SigningMethodHS256.Name}), jwt.WithExpirationRequired(), jwt.WithTimeFunc(s.now))
	return c, err
}

// key returns a key that signs nothing else, so a live location's token is never valid as an access token.
func (s *Service) key(t entity.Tenant) []byte {
	return []byte(s.Secret.HashedName(t, "live location tokens"))
}
