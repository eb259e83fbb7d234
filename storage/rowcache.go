package storage

import (
	"bytes"
	"slices"
	"sort"
	"sync"

	"github.com/cespare/xxhash/v2"

	"kith.example/storage/kv"
)

// rowCache is a write-through cache of the key ranges that were read recently. A read in Pebble searches every memtable
// and level, which would dominate work that reads a few rows of many entities, such as push notifications.
// It holds encoded rows. With decoded rows or replies, one query could change what another user sees.
//
// Keys with the same first kv.PartitionBytes form a partition, which is the unit of eviction. A scan that crosses
// partitions, as in a backup, always reads the store. The cache holds only the newest version of each range, so an
// older view reads the store too. A version is the number of commits since Open.
type rowCache struct {
	stripeBytes int
	stripes     [cacheStripes]cacheStripe
}

const (
	cacheStripes = 32
	// writeSlots is the number of slots in cacheStripe.written. A collision only keeps one read from being cached.
	writeSlots = 256
	// maxRangeBytes limits a cached range. It is enough for the list of 400 chats.
	maxRangeBytes = 32 << 10
	// maxUpdatedBytes is the largest range that a write updates. A larger one is evicted instead of copied.
	maxUpdatedBytes = 2 << 10
	// maxRanges limits the ranges of one partition. It is enough for a group of 500.
	maxRanges = 2048
	// rangeOverheadBytes is the memory of a range apart from its keys and values.
	rangeOverheadBytes = 128
	// maxSpareFactor keeps the capacity of a partition's list within what rangeOverheadBytes accounts for.
	maxSpareFactor = 3
)

type partitionKey [kv.PartitionBytes]byte

// A cacheStripe is the part of a rowCache that shares one lock.
type cacheStripe struct {
	mu         sync.Mutex                     // guards the fields below
	partitions map[partitionKey][]cachedRange // sorted and disjoint
	bytes      int
	written    [writeSlots]uint64 // the version of the last write to any partition that hashes to the slot
	cleared    uint64             // the version of the last range deletion
}

// A partition is a locked part of the cache. Call unlock when done.
type partition struct {
	stripe  *cacheStripe
	key     partitionKey
	written *uint64
	ranges  []cachedRange
}

func (c *rowCache) lock(key []byte) (p partition) {
	copy(p.key[:], key)
	hash := xxhash.Sum64(p.key[:])
	p.stripe = &c.stripes[hash%cacheStripes]
	p.written = &p.stripe.written[hash/cacheStripes%writeSlots]
	p.stripe.mu.Lock()
	p.ranges = p.stripe.partitions[p.key]
	return p
}

func (p *partition) unlock() { p.stripe.mu.Unlock() }

// search returns the index of the first range that ends after key, and whether it contains key.
func (p *partition) search(key []byte) (i int, found bool) {
	i = sort.Search(len(p.ranges), func(i int) bool { return bytes.Compare(key, p.ranges[i].upper()) < 0 })
	return i, i < len(p.ranges) && bytes.Compare(p.ranges[i].lower(), key) <= 0
}

// searchBefore returns the index of the last range that starts before key, and whether it reaches up to key.
func (p *partition) searchBefore(key []byte) (i int, found bool) {
	i = sort.Search(len(p.ranges), func(i int) bool { return bytes.Compare(key, p.ranges[i].lower()) <= 0 }) - 1
	return i, i >= 0 && bytes.Compare(key, p.ranges[i].upper()) <= 0
}

// replace is like slices.Replace for p.ranges.
func (p *partition) replace(i, j int, with ...cachedRange) {
	s := p.stripe
	s.bytes += memoryOf(with) - memoryOf(p.ranges[i:j])
	p.ranges = slices.Replace(p.ranges, i, j, with...)
	if cap(p.ranges) > maxSpareFactor*len(p.ranges) {
		p.ranges = slices.Clone(p.ranges)
	}
	if len(p.ranges) == 0 {
		delete(s.partitions, p.key)
		return
	}
	if s.partitions == nil {
		s.partitions = map[partitionKey][]cachedRange{}
	}
	s.partitions[p.key] = p.ranges
}

func memoryOf(ranges []cachedRange) (bytes int) {
	for _, r := range ranges {
		bytes += len(r.data) + rangeOverheadBytes
	}
	return bytes
}

// evict removes random partitions until the stripe fits into maxBytes.
func (s *cacheStripe) evict(maxBytes int) {
	for s.bytes > maxBytes {
		for key, ranges := range s.partitions {
			s.bytes -= memoryOf(ranges)
			delete(s.partitions, key)
			break
		}
	}
}

// find returns the range with which a scan of [lower, upper) starts, if it is cached and valid at version.
func (c *rowCache) find(lower, upper []byte, reverse bool, version uint64) (r cachedRange, found bool) {
	p := c.lock(lower)
	defer p.unlock()
	var i int
	if reverse {
		i, found = p.searchBefore(upper)
	} else {
		i, found = p.search(lower)
	}
	if !found || p.ranges[i].since > version {
		return cachedRange{}, false
	}
	return p.ranges[i], true
}

// add caches all rows in [lower, upper) as of version, unless they may have changed since.
func (c *rowCache) add(lower, upper []byte, rows encodedRows, version uint64) {
	if len(lower)+len(upper)+len(rows) > maxRangeBytes {
		return
	}
	p := c.lock(lower)
	defer p.unlock()
	since := max(*p.written, p.stripe.cleared)
	if since > version {
		return
	}
	if len(p.ranges) >= maxRanges {
		p.replace(0, len(p.ranges))
	}
	// Keep the ranges at both ends, and replace those in between.
	first, found := p.search(lower)
	if found {
		lower = p.ranges[first].upper()
		first++
	}
	last, found := p.searchBefore(upper)
	if found {
		upper = p.ranges[last].lower()
		last--
	}
	if bytes.Compare(lower, upper) < 0 {
		p.replace(first, last+1, newCachedRange(since, lower, upper, rows.within(lower, upper)))
		p.stripe.evict(c.stripeBytes)
	}
}

// apply records a commit. It must be called before a view of that version exists.
func (c *rowCache) apply(group []kv.Write, version uint64) {
	for i := range group {
		if w := &group[i]; w.End == nil || inOnePartition(w.Key, w.End) {
			c.applyWrite(w, version)
		} else {
			c.clear(version)
		}
	}
}

func (c *rowCache) applyWrite(w *kv.Write, version uint64) {
	p := c.lock(w.Key)
	defer p.unlock()
	*p.written = version
	switch i, found := p.search(w.Key); {
	case w.End != nil:
		p.replace(0, len(p.ranges))
	case !found:
	case len(p.ranges[i].data)+len(w.Key)+len(w.Val) > maxUpdatedBytes:
		p.replace(i, i+1)
	default:
		p.replace(i, i+1, p.ranges[i].with(w.Key, w.Val, version))
		p.stripe.evict(c.stripeBytes)
	}
}

func (c *rowCache) clear(version uint64) {
	for i := range c.stripes {
		s := &c.stripes[i]
		s.mu.Lock()
		s.partitions = nil
		s.bytes = 0
		s.cleared = version
		s.mu.Unlock()
	}
}

// inOnePartition reports whether all keys in [lower, upper) are known to belong to one partition.
func inOnePartition(lower, upper []byte) bool {
	const last = kv.PartitionBytes - 1
	if len(lower) <= last || len(upper) <= last || !bytes.Equal(lower[:last], upper[:last]) {
		return false
	}
	isNextPartition := len(upper) == kv.PartitionBytes && upper[last] == lower[last]+1
	return upper[last] == lower[last] || isNextPartition
}
