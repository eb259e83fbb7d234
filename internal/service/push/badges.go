package push

import (
	"sync"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/user"
	"kith.example/internal/workgroup"
)

// Computing recipients' badges is not charged to the sender's rate limit, so it must be cheap. See
// BenchmarkPush.
const (
	// One generation of the cache can grow to 1/generationShare of the memory, and at least to minGenerationBytes.
	// With 64 GiB, it holds a million users with 50 dialogs each. A stored total instead of this cache would cost a
	// write per member and message.
	generationShare    = 64
	minGenerationBytes = 8 << 20
	// dialogBytes is the memory of one cached count.
	dialogBytes = 16
	// badgeWeight is the fixed memory overhead of a badge, expressed as a number of dialogs.
	badgeWeight = 10
	// generationTTL is the interval between cache rotations. A badge is evicted after two rotations
	// without a push.
	generationTTL = time.Hour

	// askRows is the cost of querying a conversation, expressed as a number of row reads.
	askRows = 10
	// expensiveRows is the cost, in row reads, at which a count is reused for a while even if it becomes
	// stale. It equals 2,000 dialogs, or 200 changed dialogs.
	expensiveRows = 2000
	// cacheTimePerRow is how long an expensive count is reused, per row read. It is several hundred times
	// the cost of the read.
	cacheTimePerRow = 500 * time.Microsecond
)

// maxCachedDialogs returns the limit on the dialogs in one generation of the cache.
func maxCachedDialogs(memoryBytes int64) int {
	return int(max(memoryBytes/generationShare, minGenerationBytes) / dialogBytes)
}

// A badge caches the number of unread messages in a user's unmuted dialogs.
type badge struct {
	mu    sync.Mutex // guards the fields below; held while counting, so a user's devices share the work
	tally user.UnreadCounts
	until time.Time // tally is not refreshed before this time
}

// badgeCache caches the badges of recently notified users, in two generations.
type badgeCache struct {
	maxWeight int

	mu            sync.Mutex // guards the fields below
	recent, older map[entity.Ref]*badge
	weight        int // size of recent, in dialogs
}

// badgeOf returns the unread count for a device's user. counted is false if the count could not be read.
func (w *Worker) badgeOf(e deviceKey) (unread uint64, counted bool) {
	who := entity.UserCaller(e.tenant, e.user, "")
	b, isRecent := w.badges.of(who.Ref())
	b.mu.Lock()
	defer b.mu.Unlock()
	weighed := 0
	if isRecent {
		weighed = badgeWeight + b.tally.Len()
	}
	defer func() { w.badges.grow(badgeWeight + b.tally.Len() - weighed) }()
	if time.Now().Before(b.until) {
		return b.tally.Total(), true
	}
	var read, asked int
	if err := w.node.WithView(who, func(v *entity.View) { b.tally, read, asked = b.tally.Refresh(v) }); err != nil {
		return 0, false
	}
	w.metrics.summaries.Add(float64(asked))
	if rows := read + askRows*asked; rows >= expensiveRows {
		b.until = time.Now().Add(time.Duration(rows) * cacheTimePerRow)
	}
	return b.tally.Total(), true
}

// of returns a user's badge and promotes it to the recent generation. isRecent reports whether it was
// already there.
func (all *badgeCache) of(who entity.Ref) (b *badge, isRecent bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	b = all.recent[who]
	if b != nil {
		return b, true
	}
	b = all.older[who]
	if b == nil {
		b = &badge{}
	}
	if all.recent == nil {
		all.recent = map[entity.Ref]*badge{}
	}
	all.recent[who] = b
	return b, false
}

// grow adds to the recent generation's weight, and rotates the generations if it is full.
func (all *badgeCache) grow(dialogs int) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.weight += dialogs
	if all.weight > all.maxWeight {
		all.older = all.recent
		all.recent = nil
		all.weight = 0
	}
}

// ageBadges forces a cache rotation every generationTTL.
func (w *Worker) ageBadges() {
	for workgroup.Sleep(w.group.Context(), generationTTL) {
		w.badges.grow(2 * w.badges.maxWeight)
	}
}
