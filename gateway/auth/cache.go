package auth

import (
	"crypto/sha256"
	"net/netip"
	"sync"
	"time"

	"kith.example/actors/entity"
)

// DefaultCacheSize is the default number of tokens in a Cache. It uses about 3 MB, and covers 10,000
// connections plus the recent callers of the HTTP API.
const DefaultCacheSize = 16384

// Cache is an LRU cache of the tokens that a Verifier has accepted. A lookup takes 1 µs, compared with 110
// µs for a signature check. Invalid tokens are not cached, so they cannot evict valid ones. It is safe for
// concurrent use.
type Cache struct {
	verifier *Verifier
	limit    int // maximum number of tokens

	mu      sync.Mutex // guards the fields below
	byHash  map[tokenHash]int32
	entries []cacheEntry // a ring linked by index, which cuts an entry from 310 to 140 bytes
	free    []int32      // indexes of unused entries
	recent  int32        // index of the most recently used entry, or noEntry
}

// A tokenHash is half of a SHA-256 hash, which is enough to make collisions infeasible.
type tokenHash [sha256.Size / 2]byte

// noEntry is the value of Cache.recent when the cache is empty.
const noEntry = -1

// cacheEntry is an accepted token.
type cacheEntry struct {
	hash           tokenHash
	caller         entity.Caller
	keyStatus      *KeyStatus
	issued         int64  // see Lease.Issued
	expires, until int64  // Unix milliseconds; until includes the tenant's leeway
	before, after  int32  // indexes of the more and the less recently used neighbor
	phone          uint64 // see Lease.Phone
	born           uint32 // see Lease.Born
}

// NewCache returns a Cache in front of v that holds at most limit tokens.
func NewCache(v *Verifier, limit int) *Cache {
	return &Cache{verifier: v, limit: max(1, limit), byHash: map[tokenHash]int32{}, recent: noEntry}
}

// Verify is like [Verifier.Verify], but uses the cache. A cached token whose key has been removed is
// verified again. If that fails, Verify returns ErrExpired so that the client gets a new token.
//
// from is the client's address, or the zero Addr if it is unknown. An address that has sent too many invalid tokens
// for a tenant gets ErrTooManyInvalidTokens; see failureRate.
func (c *Cache) Verify(token string, from netip.Addr) (entity.Caller, Lease, *entity.Error) {
	if len(token) > MaxTokenBytes {
		return c.verifier.Verify(token)
	}
	whole := sha256.Sum256([]byte(token))
	hash := tokenHash(whole[:])
	known, ok := c.lookup(hash)
	switch {
	case !ok:
	case c.verifier.now().UnixMilli() >= known.until:
		c.forget(hash)
		return entity.Caller{}, Lease{}, ErrExpired
	case !known.keyStatus.Revoked():
		return known.caller, Lease{time.UnixMilli(known.expires), known.issued, known.keyStatus, known.born, known.phone}, nil
	}
	t, err := c.verifier.verify(token, from, false)
	switch {
	case err == nil:
		c.remember(cacheEntry{
			hash: hash, caller: t.caller, keyStatus: t.lease.KeyStatus,
			issued: t.lease.Issued, expires: t.lease.Expires.UnixMilli(), until: t.until.UnixMilli(), born: t.lease.Born, phone: t.lease.Phone,
		})
	case ok && err != ErrTenantSuspended && err != ErrTokenTenantUnknown && err != ErrTooManyInvalidTokens: // A new token would not help with these.
		err = ErrExpired
	}
	return t.caller, t.lease, err
}

// lookup returns the entry of a token and marks it as the most recently used one.
func (c *Cache) lookup(hash tokenHash) (known cacheEntry, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	i, ok := c.byHash[hash]
	if !ok {
		return known, false
	}
	c.unlink(i)
	c.link(i)
	return c.entries[i], true
}

// remember adds a token, evicting the least recently used entry if the cache is full.
func (c *Cache) remember(t cacheEntry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i, ok := c.byHash[t.hash]; ok { // A concurrent request added the token, or its key has changed.
		t.before, t.after = c.entries[i].before, c.entries[i].after
		c.entries[i] = t
		return
	}
	if len(c.byHash) == c.limit {
		c.drop(c.entries[c.recent].before)
	}
	i := int32(len(c.entries))
	if n := len(c.free); n > 0 {
		i = c.free[n-1]
		c.free = c.free[:n-1]
		c.entries[i] = t
	} else {
		c.entries = append(c.entries, t)
	}
	c.byHash[t.hash] = i
	c.link(i)
}

func (c *Cache) forget(hash tokenHash) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i, ok := c.byHash[hash]; ok {
		c.drop(i)
	}
}

// drop removes an entry. The caller holds mu.
func (c *Cache) drop(i int32) {
	c.unlink(i)
	delete(c.byHash, c.entries[i].hash)
	c.entries[i] = cacheEntry{}
	c.free = append(c.free, i)
}

// link puts an entry into the ring as the most recently used one. The caller holds mu.
func (c *Cache) link(i int32) {
	first := i
	if c.recent != noEntry {
		first = c.recent
	} else {
		c.entries[i].before = i
	}
	last := c.entries[first].before
	c.entries[i].before, c.entries[i].after = last, first
	c.entries[last].after, c.entries[first].before = i, i
	c.recent = i
}

// unlink takes an entry out of the ring. The caller holds mu.
func (c *Cache) unlink(i int32) {
	e := c.entries[i]
	if e.after == i {
		c.recent = noEntry
		return
	}
	c.entries[e.before].after, c.entries[e.after].before = e.after, e.before
	if c.recent == i {
		c.recent = e.after
	}
}
