package certs

import (
	"context"

	"github.com/caddyserver/certmagic"

	"kith.example/storage/keyring"
)

// sealedStorage encrypts certmagic's files, which include the keys of ACME accounts and certificates.
type sealedStorage struct {
	*certmagic.FileStorage
	keys *keyring.Keyring // nil stores them unencrypted
}

func (s sealedStorage) Store(_ context.Context, key string, value []byte) error {
	return s.keys.ReplaceSecret(s.Filename(key), value)
}

func (s sealedStorage) Load(ctx context.Context, key string) ([]byte, error) {
	if value, err := s.FileStorage.Load(ctx, key); err != nil || !keyring.IsSealed(s.Filename(key)) {
		return value, err
	}
	return s.keys.ReadSecret(s.Filename(key))
}
