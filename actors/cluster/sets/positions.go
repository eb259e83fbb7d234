package sets

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"kith.example/actors/entity"
)

// Published implements session.Backend.
func (s *Router) Published(ref entity.Ref) uint64 { return s.backend(ref).PublishedRevision() }

// Replay implements session.Backend.
func (s *Router) Replay(viewer entity.Caller, gone func() bool, ref entity.Ref, after uint64, limit int, done func(entity.Page)) {
	s.backend(ref).ReadEvents(viewer, gone, ref, after, limit, done)
}

// Positions implements session.Backend.
func (s *Router) Positions(viewer entity.Caller, gone func() bool, refs []entity.Ref, done func([]entity.Position)) {
	t := s.table.Load()
	parts := map[backend][]entity.Ref{}
	if len(refs) > 0 && refs[0] == viewer.Ref() {
		// An empty read confirms that a set knows of the user's presence, as in InitialPositions.
		for _, b := range t.backends {
			if c, ok := b.(*client); ok && c.state.Load() != clientIsolated {
				parts[b] = nil
			}
		}
	}
	for _, ref := range refs {
		b := t.backends[ref.Shard()]
		parts[b] = append(parts[b], ref)
	}
	scatterGather(parts, func(b backend, refs []entity.Ref, done func([]entity.Position)) {
		b.ReadPositions(viewer, gone, refs, done)
	}, func(results map[backend][]entity.Position) {
		all := make([]entity.Position, len(refs))
		for i, ref := range refs {
			b := t.backends[ref.Shard()]
			all[i] = results[b][0]
			results[b] = results[b][1:]
		}
		done(all)
	})
}

// logsInSet holds the logs of one replica set that concern a connecting device.
type logsInSet struct {
	subscriptions []entity.Subscription
	heard         map[entity.Ref]uint64
}

// InitialPositions implements session.Backend. The user's set lists their conversations, and then each other
// set adds the positions in its own. That read follows the user's presence on the set's feed, so no event
// falls between a position and the live events.
//
// The logs of an unavailable set have no positions, so that the user can still use their other conversations.
func (s *Router) InitialPositions(viewer entity.Caller, gone func() bool, heard map[entity.Ref]uint64, done func(entity.InitialPositions)) {
	t := s.table.Load()
	parts := map[backend]*logsInSet{}
	partOf := func(ref entity.Ref) *logsInSet {
		b := t.backends[ref.Shard()]
		if parts[b] == nil {
			parts[b] = &logsInSet{heard: map[entity.Ref]uint64{}}
		}
		return parts[b]
	}
	for ref, seq := range heard {
		partOf(ref).heard[ref] = seq
	}
	home := t.backends[viewer.Ref().Shard()]
	heardAtHome := partOf(viewer.Ref()).heard
	delete(parts, home)
	home.ReadInitialPositions(viewer, gone, heardAtHome, func(w entity.InitialPositions) {
		for _, f := range w.Elsewhere {
			part := partOf(f.Ref)
			part.subscriptions = append(part.subscriptions, f)
		}
		pol := s.PolicyOf(viewer.Tenant)
		if len(parts) == 0 || pol == nil || w.Positions[0].Err != nil {
			done(w)
			return
		}
		scatterGather(parts, func(b backend, part *logsInSet, done func(entity.InitialPositions)) {
			if c, ok := b.(*client); ok && c.state.Load() == clientIsolated {
				done(entity.InitialPositions{More: true, Unavailable: slices.Collect(maps.Keys(part.heard))})
				return
			}
			b.ReadSubscribedPositions(viewer, gone, part.subscriptions, part.heard, done)
		}, func(results map[backend]entity.InitialPositions) {
			for _, r := range results {
				w.Positions = append(w.Positions, r.Positions...)
				w.Unavailable = append(w.Unavailable, r.Unavailable...)
				w.More = w.More || r.More
			}
			done(keepLatest(w, entity.MaxChannels.Of(pol)))
		})
	})
}

// keepLatest sorts the positions of several sets, and keeps at most limit subscriptions.
func keepLatest(w entity.InitialPositions, limit int) entity.InitialPositions {
	slices.SortStableFunc(w.Positions[1:], func(a, b entity.Position) int { return cmp.Compare(b.At, a.At) })
	kept := w.Positions[:0]
	for _, p := range w.Positions {
		limit -= countTrue(p.JoinSeq != 0)
		if limit >= 0 || p.JoinSeq == 0 {
			kept = append(kept, p)
		}
	}
	return entity.InitialPositions{Positions: kept, More: w.More || limit < 0, Unavailable: w.Unavailable}
}

// scatterGather starts a read for each part, and calls done once all have their results.
func scatterGather[Part, Result any](parts map[backend]Part, read func(backend, Part, func(Result)), done func(map[backend]Result)) {
	var mu sync.Mutex
	results := make(map[backend]Result, len(parts))
	if len(parts) == 0 {
		done(results)
	}
	for b, part := range parts {
		read(b, part, func(r Result) {
			mu.Lock()
			results[b] = r
			last := len(results) == len(parts)
			mu.Unlock()
			if last {
				done(results)
			}
		})
	}
}
