package entity

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"strconv"
)

// A Secret is a store's random HMAC key. It derives conversation numbers, and hashes data that must not be
// stored in plaintext (see View.KeyedHash). Anyone who knows an open conversation's number can join it, so
// the number must not be predictable from its creator and request id. Tests and simulations use the zero
// Secret.
type Secret [32]byte

// ErrNoSecret means that a registry was asked to read a store without that store's Secret.
var ErrNoSecret = errors.New("the registry does not have the store's secret")

// DirectNumber returns the number of the direct conversation of two users, in any order.
func (s Secret) DirectNumber(t Tenant, a, b string) uint64 {
	if b < a {
		a, b = b, a
	}
	return s.number("direct", t, a, b)
}

// PageNumber returns the number of a user's page.
func (s Secret) PageNumber(t Tenant, user string) uint64 { return s.number("page", t, user) }

// ThreadNumber returns the number of the thread of a post in a tribe or on a page.
func (s Secret) ThreadNumber(t Tenant, above, post uint64) uint64 {
	return s.number("thread", t, strconv.FormatUint(above, 10), strconv.FormatUint(post, 10))
}

// CreatedNumber returns the number of the entity that a request creates. It is the same for a
// retry.
func (s Secret) CreatedNumber(t Tenant, user, device, requestID string) uint64 {
	return s.number("created", t, user, device, requestID)
}

// HashedName returns the keyed hash that replaces an identifier, such as an email address, in rows and
// entity names. The "+" prefix prevents collisions with usernames.
func (s Secret) HashedName(t Tenant, purpose string, parts ...string) string {
	const bytes = 16 // Enough to make collisions negligible.
	return "+" + hex.EncodeToString(s.mac(purpose, t, parts...)[:bytes])
}

// HashPhone is HashedName for a phone number.
func (s Secret) HashPhone(t Tenant, digits uint64) string {
	return s.hashPhoneDigest(t, sha256.Sum256(strconv.AppendUint([]byte("+"), digits, 10)))
}

func (s Secret) hashPhoneDigest(t Tenant, digest [sha256.Size]byte) string {
	return s.HashedName(t, "phone number", hex.EncodeToString(digest[:]))
}

// HashPhoneDigest returns the same result as HashPhone, given only the SHA-256 of the number in E.164 form.
func (v *View) HashPhoneDigest(digest [sha256.Size]byte) string {
	return v.reg.secret.hashPhoneDigest(v.ref.Tenant, digest)
}

func (s Secret) number(purpose string, t Tenant, parts ...string) uint64 {
	return fold(s.mac(purpose, t, parts...))
}

func (s Secret) mac(purpose string, t Tenant, parts ...string) []byte {
	mac := hmac.New(sha256.New, s[:])
	_, _ = mac.Write(hashInput(purpose, t, parts)) // Writing to a hash never fails.
	return mac.Sum(nil)
}

// PushKey returns the tenant's VAPID signing key for Web Push (RFC 8292). Subscriptions are bound to this
// key, so it is derived from the secret of the store that holds them.
func (s Secret) PushKey(t Tenant) *ecdsa.PrivateKey {
	for try := 0; ; try++ { // About one hash in 2^32 is not a valid P-256 key.
		if key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), s.mac("vapid", t, strconv.Itoa(try))); err == nil {
			return key
		}
	}
}

// PublicPushKey returns the public part of the tenant's PushKey, as an uncompressed point.
func (v *View) PublicPushKey() []byte {
	point, err := v.reg.secret.PushKey(v.ref.Tenant).PublicKey.Bytes()
	if err != nil {
		panic(storageFault{err})
	}
	return point
}
