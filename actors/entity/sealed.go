package entity

import (
	"crypto/cipher"
	"slices"
)

// Seal encrypts data with AES-GCM. Each purpose has its own key. Steps must be deterministic, so the nonce is
// a keyed hash of the data, and equal inputs give equal results.
func Seal(v Viewer, purpose string, data []byte) []byte {
	gcm := sealCipher(v, purpose)
	nonce := v.KeyedHash("seal nonce", purpose, string(data))[:gcm.NonceSize()]
	return gcm.Seal(slices.Clone(nonce), nonce, data, nil)
}

// Unseal is the inverse of Seal. It returns false if sealed is corrupt or has another purpose.
func Unseal(v Viewer, purpose string, sealed []byte) ([]byte, bool) {
	gcm := sealCipher(v, purpose)
	if len(sealed) < gcm.NonceSize() {
		return nil, false
	}
	data, err := gcm.Open(nil, sealed[:gcm.NonceSize()], sealed[gcm.NonceSize():], nil)
	return data, err == nil
}

func sealCipher(v Viewer, purpose string) cipher.AEAD {
	gcm, err := cipher.NewGCM(idCipher(v, "seal "+purpose))
	if err != nil {
		panic(err) // Unreachable: the cipher is AES.
	}
	return gcm
}
