// Package e2ee adds end-to-end encryption to a Kith client:
//
//	client, err := kith.Open(ctx, kith.Options{URL: url, Token: token, Encryption: e2ee.In("keys")})
//
// Chats, timelines, the outbox and files then work in encrypted chats too. See [kith.Encryption] for the rest.
//
// It is in beta, and is tested on Linux only. It links mautrix, so a program must carry that library's MPL-2.0 notice.
package e2ee

import (
	kith "kith.example/sdk/go"
	"kith.example/sdk/go/e2ee/engine"
)

// In keeps each user's keys, encrypted history and files in a folder of directory, which it creates if necessary.
// Anyone who can read the directory can read them. To prevent that, use [Sealed].
func In(directory string) *kith.EncryptionOptions { return Sealed(directory, nil) }

// Sealed is like [In], but encrypts the store with a key of 32 bytes, such as one from the system's keyring.
// Opening the store with another key fails with the reason "wrong_store_key".
func Sealed(directory string, key []byte) *kith.EncryptionOptions {
	return &kith.EncryptionOptions{
		Directory: directory,
		Key:       key,
		NewEngine: func() kith.Engine { return engine.New() },
	}
}
