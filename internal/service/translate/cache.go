package translate

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"sync"
	"time"

	"kith.example/actors/entity"
)

const (
	cacheTTL = 24 * time.Hour
	// cacheBytes limits the cache across all tenants, to about 80,000 typical results.
	cacheBytes = 32 << 20
	// entryBytes is the memory overhead of an entry, excluding its text.
	entryBytes = 250
)

// result is a translation or transcript returned by a provider.
type result struct {
	text, from string
	took       time.Duration
}

// cache is an in-memory cache of results. It is safe for concurrent use.
//
// Each result is encrypted with a key that is derived from the original message and not stored. Once the
// message is edited or deleted, its entry can no longer be decrypted, so the cache needs no invalidation.
// Anyone who can read the process's memory can still test guesses of the original.
type cache struct {
	secret entity.Secret // random, per process

	mu      sync.Mutex // guards the fields below
	entries map[entryID]*entry
	order   []entryID // oldest first
	bytes   int
}

// A key decrypts a cache entry, which is stored under the key's hash.
type (
	key [sha256.Size]byte
	// entryID identifies a cache entry without revealing its key.
	entryID [sha256.Size]byte
)

type entry struct {
	sealed []byte
	from   string
	took   time.Duration
	until  time.Time
}

func newCache() *cache {
	c := &cache{entries: map[entryID]*entry{}}
	_, _ = rand.Read(c.secret[:]) // rand.Read never fails.
	return c
}

// key derives a cache key from the original content. Results are shared only within the same tenant and
// scope.
func (c *cache) key(t entity.Tenant, original []byte, scope string) key {
	sum := sha256.Sum256(original)
	return sha256.Sum256([]byte(c.secret.HashedName(t, "translation", string(sum[:]), scope)))
}

func (k key) name() entryID { return sha256.Sum256(k[:]) }

func (k key) aead() cipher.AEAD {
	block, _ := aes.NewCipher(k[:])               // Cannot fail for a 32-byte key.
	box, _ := cipher.NewGCMWithRandomNonce(block) // Cannot fail for an AES block.
	return box
}

func (c *cache) get(k key, now time.Time) (result, bool) {
	c.mu.Lock()
	c.trim(now)
	e := c.entries[k.name()]
	c.mu.Unlock()
	if e == nil {
		return result{}, false
	}
	text, err := k.aead().Open(nil, nil, e.sealed, nil)
	return result{string(text), e.from, e.took}, err == nil
}

func (c *cache) put(k key, r result, now time.Time) {
	n := k.name()
	e := &entry{k.aead().Seal(nil, nil, []byte(r.text), nil), r.from, r.took, now.Add(cacheTTL)}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries[n] == nil {
		c.entries[n] = e
		c.order = append(c.order, n)
		c.bytes += len(e.sealed) + entryBytes
	}
	c.trim(now)
}

// trim evicts the oldest entries until none is expired and the cache fits in cacheBytes.
func (c *cache) trim(now time.Time) {
	for len(c.order) > 0 {
		e := c.entries[c.order[0]]
		if c.bytes <= cacheBytes && now.Before(e.until) {
			return
		}
		delete(c.entries, c.order[0])
		c.order = c.order[1:]
		c.bytes = c.bytes - len(e.sealed) - entryBytes
	}
}
