package auth

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"

	"kith.example/storage/keyfile"
	"kith.example/storage/keyring"
)

// privateType is the PEM type of a private key in PKCS #8.
const privateType = "PRIVATE KEY"

// OwnKeyPath returns the path of a tenant's server-generated private key in the data directory.
func OwnKeyPath(data, tenant string) string {
	return filepath.Join(data, "keys", tenant+".key")
}

// MakeOwnKey generates an Ed25519 private key and writes it atomically to path, readable only by the
// owner, and encrypted unless keys is nil. It does nothing if the file exists.
func MakeOwnKey(keys *keyring.Keyring, path string) error {
	seed := make([]byte, ed25519.SeedSize)
	_, _ = rand.Read(seed) // rand.Read never fails.
	return MakeOwnKeyFrom(keys, path, seed)
}

// MakeOwnKeyFrom is like MakeOwnKey, but derives the key from a secret 32-byte seed.
func MakeOwnKeyFrom(keys *keyring.Keyring, path string, seed []byte) error {
	if _, err := os.Lstat(path); err == nil {
		return nil
	}
	der, err := x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(seed))
	if err != nil {
		return fmt.Errorf("encode key: %w", err)
	}
	if err := keys.MakeSecret(path, pem.EncodeToMemory(&pem.Block{Type: privateType, Bytes: der})); err != nil {
		return fmt.Errorf("write key: %w", err)
	}
	return nil
}

// ReadOwnKey reads a private key written by MakeOwnKey. It rejects a file that other users can read,
// because they could forge tokens.
func ReadOwnKey(keys *keyring.Keyring, path string) (ed25519.PrivateKey, error) {
	text, err := keys.ReadSecret(path)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(text)
	if block == nil || block.Type != privateType {
		return nil, fmt.Errorf("%s contains no PEM block of type %q", path, privateType)
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("read the key in %s: %w", path, err)
	}
	private, ok := key.(ed25519.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("%s contains a %T; expected an Ed25519 key", path, key)
	}
	return private, nil
}

// ReadSecretKey reads an HS256 secret from a file, which must be accessible only to its owner.
func ReadSecretKey(path string) (Key, error) {
	text, err := keyfile.ReadPrivate(path)
	if err != nil {
		return Key{}, err
	}
	key, err := SecretKey(text)
	return key, inFile(path, err)
}

// ReadSecret reads a shared secret that callers authenticate with. The file must meet the same
// requirements as for ReadSecretKey.
func ReadSecret(path string) ([]byte, error) {
	key, err := ReadSecretKey(path)
	if err != nil {
		return nil, err
	}
	return key.material.([]byte), nil
}

// ReadPublicKey reads a public key for algorithm from a PEM file.
func ReadPublicKey(algorithm, path string) (Key, error) {
	text, err := keyfile.Read(path)
	if err != nil {
		return Key{}, err
	}
	key, err := PublicKey(algorithm, text)
	return key, inFile(path, err)
}

// ReadJWKS reads the keys of a JWKS file.
func ReadJWKS(path string) ([]Key, error) {
	text, err := keyfile.Read(path)
	if err != nil {
		return nil, err
	}
	keys, err := ParseJWKS(text)
	return keys, inFile(path, err)
}

// inFile adds the path of the key file to an error.
func inFile(path string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("key file %s: %w", path, err)
}
