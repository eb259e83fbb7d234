package translate

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"sync"
	"time"

	"kith/actors/entity"
)

const (
	// cacheTTL is how long a result is used again.
	cacheTTL = 24 * time.Hour
	// cacheBytes bounds the results of all tenants: about 80,000 of the usual length.
	cacheBytes = 32 << 20
	// entryBytes is what an entry takes besides its text.
	entryBytes = 250
)

// A result is what another server has made of a message.
type result struct {
	text, from string
	took       time.Duration
}

// A cache has results, in memory only. Each is encrypted with a key that is computed from its original, and the key is
// not kept. So when a message is revoked or edited, expires or goes with its author, nothing can open what was made of
// it, and no event has to arrive here for that. It is safe for concurrent use.
type cache struct {
	secret entity.Secret // of this process

	mu      sync.Mutex // guards the fields below
	entries map[entryID]*entry
	order   []entryID // the oldest first
	bytes   int
}

// A key opens an entry, and its hash is the name of the entry.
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
	_, _ = rand.Read(c.secret[:]) // It never fails.
	return c
}

// key returns the key of the result for an original. scope says what else must be the same.
func (c *cache) key(t entity.Tenant, original []byte, scope string) key {
	sum := sha256.Sum256(original)
	return sha256.Sum256([]byte(c.secret.HashedName(t, "translation", string(sum[:]), scope)))
}

func (k key) name() entryID { return sha256.Sum256(k[:]) }

func (k key) aead() cipher.AEAD {
	block, _ := aes.NewCipher(k[:])               // The length is right.
	box, _ := cipher.NewGCMWithRandomNonce(block) // The block is AES.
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
	n, e := k.name(), &entry{k.aead().Seal(nil, nil, []byte(r.text), nil), r.from, r.took, now.Add(cacheTTL)}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries[n] == nil {
		c.entries[n], c.order, c.bytes = e, append(c.order, n), c.bytes+len(e.sealed)+entryBytes
	}
	c.trim(now)
}

// trim drops the oldest entries while they are too old or too many.
func (c *cache) trim(now time.Time) {
	for len(c.order) > 0 {
		e := c.entries[c.order[0]]
		if c.bytes <= cacheBytes && now.Before(e.until) {
			return
		}
		delete(c.entries, c.order[0])
		c.order, c.bytes = c.order[1:], c.bytes-len(e.sealed)-entryBytes
	}
}
