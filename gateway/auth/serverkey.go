package auth

import (
	"crypto/rand"
	"crypto/sha256"
	"strings"
)

// serverKeyPrefix begins every server key, so that people and scanners for secrets recognize one.
const serverKeyPrefix = "kith_"

// NewServerKey returns a new key for the back end of a tenant, and the hash that is stored.
func NewServerKey(tenant string) (key string, hash []byte) {
	key = serverKeyPrefix + tenant + "_" + rand.Text()
	_, hash, _ = ParseServerKey(key)
	return key, hash
}

// ParseServerKey returns the tenant that a key claims and its hash, if the text looks like a key.
func ParseServerKey(key string) (tenant string, hash []byte, ok bool) {
	rest, ok := strings.CutPrefix(key, serverKeyPrefix)
	if !ok {
		return "", nil, false
	}
	tenant, _, _ = strings.Cut(rest, "_")
	sum := sha256.Sum256([]byte(key)) // 128 random bits need no slow hash.
	return tenant, sum[:], true
}
