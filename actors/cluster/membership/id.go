package membership

import (
	"crypto/rand"
	"encoding/binary"
)

// Random returns cryptographically random bytes.
func Random(bytes int) []byte {
	b := make([]byte, bytes)
	_, _ = rand.Read(b) // rand.Read never fails.
	return b
}

// NewID returns a random nonzero ID. The top bit is clear to avoid the IDs that Raft reserves.
func NewID() uint64 { return binary.BigEndian.Uint64(Random(8))>>1 | 1 }
