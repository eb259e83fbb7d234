// Package keyring manages the keys that encrypt a node's data at rest.
//
//	key holders → k of n shares → root key → data keys → one key for each file
//
// The keyring file contains the data keys, encrypted with the root key, and one share of the root key for each
// holder, encrypted by that holder. An open Keyring has its keys in memory, and needs no holder.
package keyring

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
)

// Errors about keys. None of them means that the encrypted data is damaged.
var (
	ErrMissing    = errors.New("the keyring is missing; put back the file named keyring, or restore a backup")
	ErrDamaged    = errors.New("neither copy of the keyring is valid; put back an intact copy, such as meta/keyring from a backup made since the last key rotation")
	ErrUnknownKey = errors.New("the data was encrypted with a key that is not in this keyring; use the keyring that belongs to the data")
)

// keyBytes is the size of every key, for AES-256.
const keyBytes = 32

// An ID identifies a data key. IDs are random, so that those of different keyrings differ. 0 is never used.
type ID uint32

func (id ID) String() string { return fmt.Sprintf("%08x", uint32(id)) }

// A Key is a data key. Derive keys from it instead of encrypting with it directly.
type Key struct {
	ID     ID     `json:"id"`
	Secret []byte `json:"secret"`
}

// A Keyring is an open set of data keys. It is safe for concurrent use. Only the process that has locked the
// store may call Rotate, DropOldKeys, Rewrap and Repair.
type Keyring struct {
	dir   string // empty if the keyring is only in memory
	state atomic.Pointer[state]

	writing sync.Mutex // held while the keyring or a secret file is written
}

// state is one immutable version of a keyring.
type state struct {
	generation uint64
	root       []byte
	sharing    sharing
	keys       []Key // oldest first; the last one is active
}

// Create durably writes a new keyring to dir. It fails if there is one already, or if any holder fails.
func Create(ctx context.Context, dir string, holders Holders) (*Keyring, error) {
	root, shared, err := splitNewRoot(ctx, holders)
	if err != nil {
		return nil, err
	}
	s := &state{generation: 1, root: root, sharing: shared, keys: withNewKey(nil)}
	if err := createFiles(dir, s.encode()); err != nil {
		return nil, err
	}
	return newKeyring(dir, s), nil
}

// Open unlocks the keyring in dir, and writes nothing. It ignores holders.Threshold, because the keyring
// records its own. It returns ErrMissing, ErrDamaged or a *LockedError.
func Open(ctx context.Context, dir string, holders Holders) (*Keyring, error) {
	stored, err := readNewest(dir)
	if err != nil {
		return nil, err
	}
	root, err := stored.Sharing.recoverRoot(ctx, holders)
	if err != nil {
		return nil, err
	}
	s, err := stored.decrypt(root)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	return newKeyring(dir, s), nil
}

// InMemory returns a new keyring that has no holders and is never stored.
func InMemory() *Keyring { return newKeyring("", &state{keys: withNewKey(nil)}) }

func newKeyring(dir string, s *state) *Keyring {
	k := &Keyring{dir: dir}
	k.state.Store(s)
	return k
}

// Active returns the key for new data.
func (k *Keyring) Active() Key {
	keys := k.state.Load().keys
	return keys[len(keys)-1]
}

// Key returns a data key, or ErrUnknownKey.
func (k *Keyring) Key(id ID) (Key, error) {
	for _, key := range k.state.Load().keys {
		if key.ID == id {
			return key, nil
		}
	}
	return Key{}, fmt.Errorf("key %v: %w", id, ErrUnknownKey)
}

// IDs returns the IDs of the data keys, oldest first. There are several only during a rotation.
func (k *Keyring) IDs() (ids []ID) {
	for _, key := range k.state.Load().keys {
		ids = append(ids, key.ID)
	}
	return ids
}

// Rotate adds a data key, which becomes active once both copies of the keyring are durable.
func (k *Keyring) Rotate() error {
	return k.update(func(s *state) { s.keys = withNewKey(s.keys) })
}

// DropOldKeys deletes all data keys but the active one. Data that still needs them becomes unreadable.
func (k *Keyring) DropOldKeys() error {
	return k.update(func(s *state) { s.keys = s.keys[len(s.keys)-1:] })
}

// Rewrap replaces the root key, and shares the new one among holders. It also rotates the data key, which the old
// holders can get from any backup. It changes nothing unless every holder can both wrap and unwrap its share.
func (k *Keyring) Rewrap(ctx context.Context, holders Holders) error {
	root, shared, err := splitNewRoot(ctx, holders)
	if err != nil {
		return err
	}
	return k.update(func(s *state) {
		s.root = root
		s.sharing = shared
		s.keys = withNewKey(s.keys)
	})
}

// Repair rewrites the keyring if one of its copies is missing, invalid or outdated.
func (k *Keyring) Repair() error {
	if k.dir == "" || copiesMatch(k.dir) {
		return nil
	}
	return k.update(func(*state) {})
}

// IsOutdated reports whether another process has changed the stored keyring since it was opened.
func (k *Keyring) IsOutdated() bool {
	stored, err := readNewest(k.dir)
	return k.dir != "" && err == nil && stored.Generation > k.state.Load().generation
}

// SaveTo durably writes the keyring to another directory, where the same holders can open it.
func (k *Keyring) SaveTo(dir string) error { return writeFiles(dir, k.Encode()) }

// Encode returns the content of the keyring's file.
func (k *Keyring) Encode() []byte { return k.state.Load().encode() }

func (k *Keyring) update(change func(*state)) error {
	k.writing.Lock()
	defer k.writing.Unlock()
	next := *k.state.Load()
	next.generation++
	change(&next)
	if k.dir != "" {
		if err := writeFiles(k.dir, next.encode()); err != nil {
			return err
		}
	}
	k.state.Store(&next)
	return nil
}

// withNewKey returns a copy of keys with a new key at the end.
func withNewKey(keys []Key) []Key {
	for {
		id := ID(binary.BigEndian.Uint32(randomBytes(idBytes)))
		if id != 0 && !slices.ContainsFunc(keys, func(key Key) bool { return key.ID == id }) {
			return append(slices.Clone(keys), Key{id, randomBytes(keyBytes)})
		}
	}
}

func randomBytes(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // It never fails.
	return b
}
