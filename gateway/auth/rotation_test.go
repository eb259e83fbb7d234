package auth

import (
	"slices"
	"strings"
	"testing"

	"github.com/golang-jwt/jwt/v5"
)

// alphaWith returns the tenant alpha with only those of its keys that have the given
// indexes.
func (fx *fixture) alphaWith(keys ...int) Tenant {
	t := (*fx.verifier.tenants.Load())[0]
	all := t.Keys
	t.Keys = nil
	for _, k := range keys {
		t.Keys = append(t.Keys, all[k])
	}
	return t
}

func TestReplace_RevokesRemovedKeys(t *testing.T) {
	fx := newFixture(t)
	c := NewCache(fx.verifier, 8)
	whole, less, least := fx.alphaWith(0, 1, 2), fx.alphaWith(0, 2), fx.alphaWith(2)
	own, rotated := fx.good(t), sign(t, jwt.SigningMethodEdDSA, fx.named, claims(), "kid", "rotated")
	unseen := sign(t, jwt.SigningMethodEdDSA, fx.named, claims("sub", "bob"), "kid", "rotated")
	verify := func(token string) *KeyStatus {
		t.Helper()
		_, lease, err := c.Verify(token)
		if err != nil {
			t.Fatal(err)
		}
		return lease.KeyStatus
	}
	verify(fx.good(t, "sub", "carol"))
	kept, lost := verify(own), verify(rotated)
	replace := func(with Tenant, wantAdded, wantGone int) {
		t.Helper()
		if added, gone, err := fx.verifier.Replace(with); added != wantAdded || gone != wantGone || err != nil {
			t.Errorf("Replace = %d, %d, %v, want %d and %d", added, gone, err, wantAdded, wantGone)
		}
	}
	replace(less, 0, 1)
	if kept.Revoked() || !lost.Revoked() {
		t.Errorf("trust ended = %v and %v, want false and true", kept.Revoked(), lost.Revoked())
	}
	for range 2 { // The result is the same each time.
		if _, _, err := c.Verify(rotated); err != ErrExpired {
			t.Errorf("a cached token: %v, want ErrExpired", err)
		}
	}
	if verify(own) != kept {
		t.Error("the key that was kept has another Trust")
	}
	replace(less, 0, 0)
	replace(whole, 1, 0)
	if again := verify(rotated); again == lost || again.Revoked() || verify(rotated) != again || ringOf(t, c) != 3 {
		t.Error("a key that was added again is not trusted")
	}
	if slices.ContainsFunc(c.entries, func(e cacheEntry) bool { return e.keyStatus.Revoked() }) {
		t.Error("the cache still has a token with the Trust of a removed key")
	}
	renamed := fx.alphaWith(0, 1, 2)
	renamed.Keys[1].ID = "another"
	replace(renamed, 1, 1)
	replace(least, 0, 2)
	if _, _, err := c.Verify(unseen); err != ErrUnknownKey {
		t.Errorf("a token that is not cached: %v, want ErrUnknownKey", err)
	}
	replace(whole, 2, 0)
	verify(own)
	less.Audience = "others" // Every token must have this audience.
	replace(less, 2, 3)
	if _, _, err := c.Verify(own); err != ErrExpired {
		t.Errorf("a token for another audience: %v", err)
	}
}

func TestReplace_KeepsOldKeysOnError(t *testing.T) {
	fx := newFixture(t)
	token := fx.good(t)
	beta := (*fx.verifier.tenants.Load())[1]
	beta.Keys = append(slices.Clone(beta.Keys), fx.alphaWith(2).Keys...) // Alpha's secret.
	for want, bad := range map[string]Tenant{
		"no key":               {Name: "alpha", Policy: &fx.policy},
		"unknown tenant":       {Name: "gamma", Policy: &fx.policy},
		"two keys share":       fx.alphaWith(1, 1),
		"have the same secret": beta,
	} {
		if _, _, err := fx.verifier.Replace(bad); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	if _, _, err := fx.verifier.Verify(token); err != nil {
		t.Error(err)
	}
	if _, err := NewVerifier([]Tenant{fx.alphaWith(0, 2), beta}, fx.verifier.now); err == nil || !strings.Contains(err.Error(), "have the same secret") {
		t.Errorf("a new verifier: %v", err)
	}
}
