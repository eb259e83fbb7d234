package auth

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/golang-jwt/jwt/v5"
)

// alphaWith returns a copy of the tenant alpha that has only the keys at the given indexes.
func (fx *fixture) alphaWith(keys ...int) Tenant {
	t := *fx.tenants["alpha"]
	all := t.Keys
	t.Keys = nil
	for _, k := range keys {
		t.Keys = append(t.Keys, all[k])
	}
	return t
}

func TestRetire_RevokesRemovedKeys(t *testing.T) {
	fx := newFixture(t)
	c := NewCache(fx.verifier, 8)
	whole := fx.alphaWith(0, 1, 2)
	less := fx.alphaWith(0, 2)
	least := fx.alphaWith(2)
	own := fx.good(t)
	rotated := sign(t, jwt.SigningMethodEdDSA, fx.named, claims(), "kid", "rotated")
	unseen := sign(t, jwt.SigningMethodEdDSA, fx.named, claims("sub", "bob"), "kid", "rotated")
	verify := func(token string) *KeyStatus {
		t.Helper()
		_, lease, err := c.Verify(token, netip.Addr{})
		if err != nil {
			t.Fatal(err)
		}
		return lease.KeyStatus
	}
	verify(fx.good(t, "sub", "carol"))
	kept, lost := verify(own), verify(rotated)
	replace := func(with Tenant, want int) {
		t.Helper()
		if got := fx.put(t, with); got != want {
			t.Errorf("%d keys were revoked, want %d", got, want)
		}
	}
	replace(less, 1)
	if kept.Revoked() || !lost.Revoked() {
		t.Errorf("trust ended = %v and %v, want false and true", kept.Revoked(), lost.Revoked())
	}
	for range 2 { // The result is the same each time.
		if _, _, err := c.Verify(rotated, netip.Addr{}); err != ErrExpired {
			t.Errorf("a cached token: %v, want ErrExpired", err)
		}
	}
	if verify(own) != kept {
		t.Error("the key that was kept has another Trust")
	}
	replace(less, 0)
	replace(whole, 0)
	if again := verify(rotated); again == lost || again.Revoked() || verify(rotated) != again || ringOf(t, c) != 3 {
		t.Error("a key that was added again is not trusted")
	}
	if slices.ContainsFunc(c.entries, func(e cacheEntry) bool { return e.keyStatus.Revoked() }) {
		t.Error("the cache still has a token with the Trust of a removed key")
	}
	renamed := fx.alphaWith(0, 1, 2)
	renamed.Keys[1].ID = "another"
	replace(renamed, 1)
	replace(least, 2)
	if _, _, err := c.Verify(unseen, netip.Addr{}); err != ErrUnknownKey {
		t.Errorf("a token that is not cached: %v, want ErrUnknownKey", err)
	}
	replace(whole, 0)
	verify(own)
	less.Audience = "others" // Every token must have this audience.
	replace(less, 3)
	if _, _, err := c.Verify(own, netip.Addr{}); err != ErrExpired {
		t.Errorf("a token for another audience: %v", err)
	}
}

func TestSecretOwners_RejectsOnlySharedSecrets(t *testing.T) {
	fx := newFixture(t)
	owners := SecretOwners{}
	for range 2 {
		must(t, owners.Claim("alpha", fx.alphaWith(0, 2).Keys))
	}
	must(t, owners.Claim("beta", fx.alphaWith(0).Keys))
	if err := owners.Claim("beta", fx.alphaWith(2).Keys); err == nil || !strings.Contains(err.Error(), "same secret as tenant alpha") {
		t.Errorf("claiming another tenant's secret: %v", err)
	}
}
