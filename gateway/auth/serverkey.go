package auth

import (
	"crypto/rand"
	"crypto/sha256"
	"strings"
)

// serverKeyPrefix makes server keys recognizable to people and secret scanners.
const serverKeyPrefix = "kith_"

// NewServerKey generates an API key for a tenant's backend. It returns the key and the hash to store.
func NewServerKey(tenant string) (key string, hash []byte) {
	key = serverKeyPrefix + tenant + "_" + rand.Text()
	_, hash, _ = ParseServerKey(key)
	return key, hash
}

// ParseServerKey returns the tenant name and the hash of a server key, without verifying the key. ok is
// false if key lacks the server key prefix.
func ParseServerKey(key string) (tenant string, hash []byte, ok bool) {
	rest, ok := strings.CutPrefix(key, serverKeyPrefix)
	if !ok {
		return "", nil, false
	}
	tenant, _, _ = strings.Cut(rest, "_")
	sum := sha256.Sum256([]byte(key)) // A fast hash is safe because the key has 128 random bits.
	return tenant, sum[:], true
}
