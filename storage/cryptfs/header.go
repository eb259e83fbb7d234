package cryptfs

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"

	"kith.example/storage/keyring"
)

// HeaderBytes is the size of a file's header.
const HeaderBytes = 64

// ErrDamagedHeader means that a file's header fails its checksum.
var ErrDamagedHeader = errors.New("the encryption header is damaged")

// A header is magic(4) key ID(4) salt(32) reserved(4) key check(16) CRC-32(4). The CRC covers all other bytes,
// which tells a damaged header from a wrong key.
type header [HeaderBytes]byte

const (
	magic = "KEF1"

	keyIDOffset    = 4
	saltOffset     = 8
	reservedOffset = 40
	checkOffset    = 44
	crcOffset      = 60

	fileKeyBytes = 32
)

// saltSource is the system's generator. The Raft simulation replaces rand.Reader with a seeded stream, which
// Pebble's background goroutines must not consume. No simulated outcome depends on keys or salts, so there is no
// option to seed them.
var saltSource = rand.Reader

func newHeader(key keyring.Key) (h header, block cipher.Block) {
	copy(h[:], magic)
	binary.BigEndian.PutUint32(h[keyIDOffset:], uint32(key.ID))
	_, _ = io.ReadFull(saltSource, h[saltOffset:reservedOffset]) // It never fails.
	block, check := h.derive(key)
	copy(h[checkOffset:], check)
	binary.BigEndian.PutUint32(h[crcOffset:], crc32.ChecksumIEEE(h[:crcOffset]))
	return h, block
}

// readHeader returns io.EOF if no data follows the header.
func readHeader(f io.ReaderAt) (header, error) {
	var start [HeaderBytes + 1]byte
	if n, err := f.ReadAt(start[:], 0); n < len(start) {
		return header{}, err
	}
	h := header(start[:HeaderBytes])
	if string(h[:keyIDOffset]) != magic || binary.BigEndian.Uint32(h[crcOffset:]) != crc32.ChecksumIEEE(h[:crcOffset]) {
		return header{}, ErrDamagedHeader
	}
	return h, nil
}

func (h *header) keyID() keyring.ID { return keyring.ID(binary.BigEndian.Uint32(h[keyIDOffset:])) }

// cipher returns the file's cipher, or keyring.ErrUnknownKey.
func (h *header) cipher(keys *keyring.Keyring) (cipher.Block, error) {
	key, err := keys.Key(h.keyID())
	if err != nil {
		return nil, err
	}
	block, check := h.derive(key)
	if !hmac.Equal(check, h[checkOffset:crcOffset]) {
		return nil, keyring.ErrUnknownKey
	}
	return block, nil
}

// derive computes the file's key and the key check with HKDF-SHA-256 (RFC 5869).
func (h *header) derive(key keyring.Key) (block cipher.Block, check []byte) {
	derived, err := hkdf.Key(sha256.New, key.Secret, h[:checkOffset], "kith store file", fileKeyBytes+crcOffset-checkOffset)
	if err == nil {
		block, err = aes.NewCipher(derived[:fileKeyBytes])
	}
	if err != nil {
		panic(err) // Unreachable: both sizes are valid.
	}
	return block, derived[fileKeyBytes:]
}
