package entity

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"strconv"
)

// PushKey returns the key with which a tenant signs its requests to services of Web Push (VAPID, RFC 8292). Subscriptions
// work only with the key for which they were made, so it comes from the secret of the store that has them.
func (s Secret) PushKey(t Tenant) *ecdsa.PrivateKey {
	for try := 0; ; try++ { // One hash in 2^32 is no key.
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
