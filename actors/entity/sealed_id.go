package entity

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"encoding/hex"
	"strings"
)

// SealID encrypts an entity's number and the ID of one of its items as 32 hex digits. The server can find
// the owner without a lookup, but clients can neither identify the owner nor guess other IDs. Each purpose
// has its own key.
func SealID(v Viewer, purpose string, owner, id uint64) string {
	block := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, owner), id)
	idCipher(v, purpose).Encrypt(block, block)
	return hex.EncodeToString(block)
}

// UnsealID is the inverse of SealID. It returns a zero owner if sealed is malformed. A forged ID can
// decrypt to random numbers, so the caller must check that the item exists.
func UnsealID(v Viewer, purpose, sealed string) (owner, id uint64) {
	block, err := hex.DecodeString(sealed)
	if err != nil || len(block) != aes.BlockSize || sealed != strings.ToLower(sealed) {
		return 0, 0
	}
	idCipher(v, purpose).Decrypt(block, block)
	owner = binary.BigEndian.Uint64(block)
	if owner >= 1<<NumberBits {
		return 0, 0
	}
	return owner, binary.BigEndian.Uint64(block[8:])
}

func idCipher(v Viewer, purpose string) cipher.Block {
	c, err := aes.NewCipher(v.KeyedHash(purpose))
	if err != nil {
		panic(err) // Unreachable: a keyed hash is a valid AES key.
	}
	return c
}
