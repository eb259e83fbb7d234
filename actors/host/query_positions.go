package host

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
)

const (
	// Conversations update a user's membership list with tells. A connecting device polls until those
	// tells are delivered. That usually takes two commits, and is limited to half a second to allow for
	// slow disks.
	waitForTells = 2 * time.Millisecond
	maxTellWaits = 250
)

// Published returns the revision of the last commit whose events have all been published, in the store
// that holds an entity. A view may show later ones already.
func (r *Replica) Published(entity.Ref) uint64 { return r.published.Load() }

// InitialPositions reads the log positions for a connecting device: the user's own log, up to MaxChannels
// recent conversations, and the logs in heard, which maps each log to the last seq that the device
// received. It calls done from another goroutine. For gone, see Positions.
func (r *Replica) InitialPositions(viewer entity.Caller, gone func() bool, heard map[entity.Ref]uint64, done func(entity.InitialPositions)) {
	r.GatewayPositions(viewer, gone, heard, false, done)
}

// GatewayPositions is InitialPositions for a device that is connected elsewhere. tellsPending is
// CallResult.TellsPending of the call that connected it.
func (r *Replica) GatewayPositions(viewer entity.Caller, gone func() bool, heard map[entity.Ref]uint64, tellsPending bool, done func(entity.InitialPositions)) {
	r.afterTells(viewer.Ref(), maxTellWaits, func(all bool) {
		r.readPositions(viewer, gone, done, func(read *readContext, pol *policy.Policy) entity.InitialPositions {
			return read.initialPositions(viewer, heard, pol, all && !tellsPending)
		})
	})
}

// SubscribedPositions continues InitialPositions for a user of another replica set. subscriptions and heard
// hold only this set's logs. The result has a position in the user's own log only to report an error.
func (r *Replica) SubscribedPositions(viewer entity.Caller, gone func() bool, subscriptions []entity.Subscription, heard map[entity.Ref]uint64,
	done func(entity.InitialPositions)) {
	r.readPositions(viewer, gone, done, func(read *readContext, pol *policy.Policy) (w entity.InitialPositions) {
		if slices.ContainsFunc(subscriptions, func(f entity.Subscription) bool { return !read.Owns(f.Ref) }) {
			return failedPositions(viewer, ErrShardMoved)
		}
		read.addPositions(&w, viewer, subscriptions, heard, pol, false)
		return w
	})
}

// readPositions runs list in the pool, and passes its result to done.
func (r *Replica) readPositions(viewer entity.Caller, gone func() bool, done func(entity.InitialPositions),
	list func(*readContext, *policy.Policy) entity.InitialPositions) {
	pol := r.Policy(viewer.Tenant)
	if pol == nil {
		done(failedPositions(viewer, errTenantNotServed))
		return
	}
	r.enqueueRead(viewer, forLogs, gone, func(refusal *entity.Error) {
		if refusal != nil {
			done(failedPositions(viewer, refusal))
			return
		}
		read := r.beginRead(r.Storage.Snapshot())
		defer read.end()
		w := list(read, pol)
		if r.Owned() != read.Owned() { // The head cache does not follow the logs that have just moved.
			w = failedPositions(viewer, ErrShardMoved)
		}
		done(w)
	})
}

func failedPositions(viewer entity.Caller, err *entity.Error) entity.InitialPositions {
	return entity.InitialPositions{Positions: []entity.Position{{Ref: viewer.Ref(), Err: err}}}
}

// afterTells calls then(true) once an entity has no undelivered incoming tells. It calls then(false) on
// timeout, or if a tell has an unknown method.
func (r *Replica) afterTells(ref entity.Ref, waits int, then func(all bool)) {
	leading := r.core.Load()
	awaited := r.recipients.has(ref)
	if leading == nil || awaited {
		then(!awaited)
		return
	}
	expected, never := leading.outbox.pendingFor(ref)
	if !expected || never || waits == 0 {
		then(!expected)
		return
	}
	r.Scheduler.After(waitForTells, func() { r.afterTells(ref, waits-1, then) })
}

// initialPositions implements InitialPositions. If sure is set, the user's membership list is current and
// can be trusted. Otherwise, it checks membership in each conversation.
func (v *readContext) initialPositions(viewer entity.Caller, heard map[entity.Ref]uint64, pol *policy.Policy, sure bool) (w entity.InitialPositions) {
	w.Positions = append(w.Positions, v.position(viewer.Ref(), viewer, pol))
	if w.Positions[0].Err != nil {
		return w
	}
	all, more, fault := v.registry.Subscriptions(v.view, viewer, pol)
	v.replica.recordReadFault(viewer.Ref(), fault)
	owned := all[:0]
	for _, f := range all {
		if v.Owns(f.Ref) {
			owned = append(owned, f)
		} else {
			w.Elsewhere = append(w.Elsewhere, f)
		}
	}
	w.More = more || !sure
	v.addPositions(&w, viewer, owned, heard, pol, sure)
	return w
}

// addPositions adds the positions in the most recently active subscriptions, and in the other logs in heard.
func (v *readContext) addPositions(
	w *entity.InitialPositions,
	viewer entity.Caller,
	all []entity.Subscription,
	heard map[entity.Ref]uint64,
	pol *policy.Policy,
	sure bool,
) {
	latest := v.replica.latestLogs(all, heard, pol)
	w.More = w.More || len(latest) > entity.MaxChannels.Of(pol)
	w.Positions = slices.Grow(w.Positions, min(len(latest), entity.MaxChannels.Of(pol)))
	own, returns := heard[viewer.Ref()]
	for _, l := range latest[:min(len(latest), entity.MaxChannels.Of(pol))] {
		if at, asked := heard[l.Ref]; !sure || asked && at != l.Seq || !asked && returns && l.JoinSeq > own {
			p := v.position(l.Ref, viewer, pol)
			p.JoinSeq = l.JoinSeq
			p.At = l.At
			w.Positions = append(w.Positions, p)
		} else {
			w.Positions = append(w.Positions, l.Position(l.Subscription))
		}
	}
	others := 0 // Conversations that the user has left, or was never in.
	for ref := range heard {
		_, follows := slices.BinarySearchFunc(all, ref.ID, func(f entity.Subscription, id uint64) int { return cmp.Compare(f.Ref.ID, id) })
		if ref == viewer.Ref() || follows || others == entity.MaxChannels.Of(pol) {
			continue
		}
		others++
		w.Positions = append(w.Positions, v.position(ref, viewer, pol))
	}
}

// subscribedLog is one of a user's subscriptions with the state of its log.
type subscribedLog struct {
	entity.Subscription
	entity.LogState
}

// latestLogs returns the logs that push events to all members or appear in heard, most recently active
// first.
func (r *Replica) latestLogs(all []entity.Subscription, heard map[entity.Ref]uint64, pol *policy.Policy) []subscribedLog {
	found := make([]subscribedLog, 0, len(all))
	var unknown []int       // indexes in found of the cache misses
	var rooms []*cachedHead // the cache entry for each miss
	for _, f := range all {
		at, room := r.heads.get(f.Ref)
		if room != nil {
			unknown = append(unknown, len(found))
			rooms = append(rooms, room)
		}
		found = append(found, subscribedLog{f, at})
	}
	if len(unknown) > 0 {
		view := r.Storage.Snapshot() // Open after get, so that put can merge any later events.
		for n, i := range unknown {
			read, fault := r.Registry.LogState(view, found[i].Ref, pol, r.incarnation())
			r.recordReadFault(found[i].Ref, fault)
			if fault == nil {
				found[i].LogState = r.heads.put(found[i].Ref, rooms[n], read)
			}
		}
		r.closeView(view)
	}
	found = slices.DeleteFunc(found, func(s subscribedLog) bool {
		_, asked := heard[s.Ref]
		return !s.PushToMembers && !asked
	})
	// Sort by time, newest first. Revisions only break ties, because they are not comparable across stores.
	slices.SortFunc(found, func(a, b subscribedLog) int {
		return cmp.Or(cmp.Compare(b.At, a.At), cmp.Compare(b.Revision, a.Revision))
	})
	return found
}

// headCache caches the heads of recently read conversation logs. Each head costs five row reads, and a
// connecting device needs one per conversation. Published events update existing entries, but never add
// any.
type headCache [headShards]headShard

const (
	// headShards is the number of locks, to avoid contention.
	headShards = 64
	// maxHeads limits the entries per shard. A full cache has 131,072 entries and uses about 16 MB.
	maxHeads = 2048
)

type headShard struct {
	mu sync.Mutex // guards the fields below
	of map[entity.Ref]*cachedHead
}

// A cachedHead is a headCache entry. Until known is set, it is a placeholder that collects the events
// published during the read. The reader holds the pointer so that it can detect an eviction.
type cachedHead struct {
	entity.LogState
	known bool
}

func (h *headCache) shard(ref entity.Ref) *headShard {
	return &h[(ref.ID^uint64(ref.Tenant))%headShards]
}

// update applies an event to the cache before it is published. If the conversation may have switched
// between large and small, it invalidates the entry instead.
func (h *headCache) update(e *entity.Event) {
	s := h.shard(e.Ref)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch at := s.of[e.Ref]; {
	case at == nil:
	case e.LastFor != 0 || e.Audience != nil && at.known && at.PushToMembers == e.Audience.Subscribers:
		delete(s.of, e.Ref)
	default:
		at.Seq = e.Seq
		at.Revision = e.Revision
		at.At = e.At
	}
}

// get returns a cached head. On a miss, it returns a placeholder to pass to put.
func (h *headCache) get(ref entity.Ref) (known entity.LogState, room *cachedHead) {
	s := h.shard(ref)
	s.mu.Lock()
	defer s.mu.Unlock()
	at := s.of[ref]
	switch {
	case at != nil && at.known:
		return at.LogState, nil
	case at != nil:
		return known, at
	case s.of == nil:
		s.of = map[entity.Ref]*cachedHead{}
	}
	if len(s.of) >= maxHeads {
		for old := range s.of { // Evict an arbitrary entry.
			delete(s.of, old)
			break
		}
	}
	at = &cachedHead{}
	s.of[ref] = at
	return known, at
}

// put fills in a placeholder from get, unless it has been evicted. It returns read, updated with any
// events published since get.
func (h *headCache) put(ref entity.Ref, room *cachedHead, read entity.LogState) entity.LogState {
	s := h.shard(ref)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.of[ref] != room {
		return read
	}
	if room.Seq > read.Seq {
		read.Seq = room.Seq
		read.Revision = room.Revision
		read.At = room.At
	}
	room.LogState = read
	room.known = true
	return read
}
