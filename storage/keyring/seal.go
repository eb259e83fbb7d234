package keyring

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"

	"kith.example/storage/keyfile"
)

const (
	idBytes       = 4
	sealPurpose   = "sealed data"
	secretPEMType = "KITH ENCRYPTED SECRET"
)

// ErrAltered means that sealed data has failed authentication under the key that it names.
var ErrAltered = errors.New("the encrypted data is damaged")

// Seal encrypts and authenticates a small value with the active key. The result is the key's ID, followed by
// the output of AES-256-GCM with a random nonce.
func (k *Keyring) Seal(plaintext []byte) []byte {
	key := k.Active()
	return append(binary.BigEndian.AppendUint32(nil, uint32(key.ID)), encrypt(key.Secret, sealPurpose, plaintext)...)
}

// Unseal is the inverse of Seal. It returns ErrUnknownKey or ErrAltered.
func (k *Keyring) Unseal(sealed []byte) ([]byte, error) {
	if len(sealed) < idBytes {
		return nil, ErrAltered
	}
	key, err := k.Key(SealedWith(sealed))
	if err != nil {
		return nil, err
	}
	plaintext, err := decrypt(key.Secret, sealPurpose, sealed[idBytes:])
	if err != nil {
		return nil, ErrAltered
	}
	return plaintext, nil
}

// SealedWith returns the ID of the key that Seal used, or 0 if sealed is too short.
func SealedWith(sealed []byte) ID {
	if len(sealed) < idBytes {
		return 0
	}
	return ID(binary.BigEndian.Uint32(sealed))
}

// ReadSecret is like keyfile.ReadPrivate, but decrypts the file if it is encrypted. k may be nil.
func (k *Keyring) ReadSecret(path string) ([]byte, error) {
	text, err := keyfile.ReadPrivate(path)
	block, _ := pem.Decode(text)
	switch {
	case err != nil || block == nil || block.Type != secretPEMType:
		return text, err
	case k == nil:
		return nil, fmt.Errorf("%s is encrypted, but %w", path, ErrMissing)
	}
	if text, err = k.Unseal(block.Bytes); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// IsSealed reports whether path is a readable secret file that is encrypted.
func IsSealed(path string) bool {
	text, _ := keyfile.Read(path) // ReadSecret reports the error.
	block, _ := pem.Decode(text)
	return block != nil && block.Type == secretPEMType
}

// MakeSecret is like keyfile.Make, but encrypts the file unless k is nil.
func (k *Keyring) MakeSecret(path string, text []byte) error {
	return k.writeSecret(keyfile.Make, path, text)
}

// ReplaceSecret is like keyfile.Replace, but encrypts the file unless k is nil.
func (k *Keyring) ReplaceSecret(path string, text []byte) error {
	return k.writeSecret(keyfile.Replace, path, text)
}

// ResealSecret rewrites a plain or encrypted secret file with the active key. It does nothing if k is nil.
func (k *Keyring) ResealSecret(path string) error {
	if k == nil {
		return nil
	}
	k.writing.Lock()
	defer k.writing.Unlock()
	text, err := k.ReadSecret(path)
	if err != nil {
		return err
	}
	return keyfile.Replace(path, k.encodeSecret(text))
}

func (k *Keyring) writeSecret(write func(string, []byte) error, path string, text []byte) error {
	if k == nil {
		return write(path, text)
	}
	k.writing.Lock() // No file appears with an old key after Rotate has returned.
	defer k.writing.Unlock()
	return write(path, k.encodeSecret(text))
}

func (k *Keyring) encodeSecret(text []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: secretPEMType, Bytes: k.Seal(text)})
}

func encrypt(secret []byte, purpose string, plaintext []byte) []byte {
	return deriveAEAD(secret, purpose).Seal(nil, nil, plaintext, nil)
}

func decrypt(secret []byte, purpose string, ciphertext []byte) ([]byte, error) {
	return deriveAEAD(secret, purpose).Open(nil, nil, ciphertext, nil)
}

// deriveAEAD returns AES-256-GCM with a key from HKDF-SHA-256 (RFC 5869).
func deriveAEAD(secret []byte, purpose string) cipher.AEAD {
	key := must(hkdf.Key(sha256.New, secret, nil, "kith "+purpose, keyBytes))
	return must(cipher.NewGCMWithRandomNonce(must(aes.NewCipher(key))))
}

// must is for calls that fail only if a size constant is wrong.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
