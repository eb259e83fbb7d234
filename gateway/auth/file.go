package auth

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"

	"kith/storage/keyfile"
)

// privateType is the PEM type of a private key in PKCS #8.
const privateType = "PRIVATE KEY"

// OwnKeyPath returns the path of the private key that the server made for a tenant.
func OwnKeyPath(data, tenant string) string {
	return filepath.Join(data, "keys", tenant+".key")
}

// MakeOwnKey writes a new private key to path, which only its owner can read. If the file
// exists, it does nothing. A power failure leaves either the whole key or no file.
func MakeOwnKey(path string) error {
	seed := make([]byte, ed25519.SeedSize)
	_, _ = rand.Read(seed) // It never fails.
	return MakeOwnKeyFrom(path, seed)
}

// MakeOwnKeyFrom is MakeOwnKey for the key that follows from 32 secret bytes.
func MakeOwnKeyFrom(path string, seed []byte) error {
	if _, err := os.Lstat(path); err == nil {
		return nil
	}
	der, err := x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(seed))
	if err != nil {
		return fmt.Errorf("encode a key: %w", err)
	}
	if err := keyfile.Make(path, pem.EncodeToMemory(&pem.Block{Type: privateType, Bytes: der})); err != nil {
		return fmt.Errorf("write a key: %w", err)
	}
	return nil
}

// ReadOwnKey reads a private key that MakeOwnKey wrote. It refuses a file that other users
// can read, because they could have signed tokens with the key.
func ReadOwnKey(path string) (ed25519.PrivateKey, error) {
	text, err := keyfile.ReadPrivate(path)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(text)
	if block == nil || block.Type != privateType {
		return nil, fmt.Errorf("%s has no PEM block %q", path, privateType)
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("read the key in %s: %w", path, err)
	}
	private, ok := key.(ed25519.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("%s has a %T; an Ed25519 key is needed", path, key)
	}
	return private, nil
}

// ReadSecretKey reads a secret for HS256. Only its owner may have access to the file.
func ReadSecretKey(path string) (Key, error) {
	text, err := keyfile.ReadPrivate(path)
	if err != nil {
		return Key{}, err
	}
	key, err := SecretKey(text)
	return key, inFile(path, err)
}

// ReadSecret reads a secret that callers send to prove who they are. The same rules apply
// to it as to a secret for HS256.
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
