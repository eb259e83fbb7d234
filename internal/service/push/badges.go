package push

import (
	"sync"
	"time"

	"kith/actors/entity"
	"kith/actors/user"
	"kith/internal/workgroup"
)

// Whoever sends a message is not charged for the badges of its receivers, so a count must be cheap (BenchmarkPush).
const (
	// maxCachedDialogs bounds the dialogs in a generation of badges. 512 Ki: 8 MiB, for 8,000 people with 50 dialogs each.
	maxCachedDialogs = 512 << 10
	// badgeWeight is the memory of a badge without dialogs, in dialogs.
	badgeWeight = 10
	// generationTTL is how long a generation is filled at most. A badge is forgotten when two have ended without a push.
	generationTTL = time.Hour

	// askRows is what it costs to ask a conversation, in rows of the person's own.
	askRows = 10
	// expensiveRows is from how many rows on a count is used again, whatever happens: 2,000 dialogs, or 200 that have changed.
	expensiveRows = 2000
	// cacheTimePerRow is how long that is. 500 µs: some hundred times as long as the count took.
	cacheTimePerRow = 500 * time.Microsecond
)

// A badge is the number of unread messages in the dialogs of a person that are not muted.
type badge struct {
	mu    sync.Mutex // guards the fields below; it is held during a count, so that the devices of a person share the work
	tally user.UnreadCounts
	until time.Time // it is not counted again before this
}

// badgeCache caches the badges of recently notified users, in two generations.
type badgeCache struct {
	mu            sync.Mutex // guards the fields below
	recent, older map[entity.Ref]*badge
	weight        int // of recent, in dialogs
}

// badgeOf returns the badge for a notification, and whether it is known.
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

// of returns the badge of a person, and whether it was in the recent generation. Now it is.
func (all *badgeCache) of(who entity.Ref) (b *badge, isRecent bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if b = all.recent[who]; b != nil {
		return b, true
	}
	if b = all.older[who]; b == nil {
		b = &badge{}
	}
	if all.recent == nil {
		all.recent = map[entity.Ref]*badge{}
	}
	all.recent[who] = b
	return b, false
}

// grow adds to the weight of the recent generation, and ends it if it is full.
func (all *badgeCache) grow(dialogs int) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.weight += dialogs; all.weight > maxCachedDialogs {
		all.recent, all.older, all.weight = nil, all.recent, 0
	}
}

// ageBadges ends each generation that has lasted long enough.
func (w *Worker) ageBadges() {
	for workgroup.Sleep(w.group.Context(), generationTTL) {
		w.badges.grow(2 * maxCachedDialogs)
	}
}
