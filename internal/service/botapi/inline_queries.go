package botapi

import (
	"context"
	"sync"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/internal/workgroup"
)

const (
	// inlineQueryTTL is how long a bot has to answer, and how long a node keeps a query's text.
	inlineQueryTTL = 10 * time.Second
	// maxInlineQueries limits the queries in a node's memory to about 30 MB.
	maxInlineQueries = 20_000
	// maxSignalDelay is how long a follower waits for a query's signal, which the Raft log can overtake.
	maxSignalDelay     = time.Second
	signalPollInterval = 10 * time.Millisecond
)

// inlineQueries holds the cluster's recent queries, and the users who wait for an answer on this node.
type inlineQueries struct {
	slots *limiter.Pool // one for each entry of byID

	mu      sync.Mutex // guards the fields below
	byID    map[string]*recentQuery
	waiters map[entity.Ref]*inlineWaiter // by user
}

type recentQuery struct {
	*pb.InlineQueryStarted
	user entity.Ref
}

type inlineWaiter struct {
	queryID string
	answer  chan *pb.InlineQueryResponse // has room for one answer
	cancel  context.CancelFunc
}

func newInlineQueries(pools *limiter.Limiter) *inlineQueries {
	slots := pools.NewPool(limiter.Config{Name: "inline_queries", Capacity: maxInlineQueries})
	return &inlineQueries{slots: slots, byID: map[string]*recentQuery{}, waiters: map[entity.Ref]*inlineWaiter{}}
}

// add keeps a query for inlineQueryTTL, if there is room.
func (s *inlineQueries) add(user entity.Ref, q *pb.InlineQueryStarted) {
	slot, err := s.slots.Take(limiter.Party{Tenant: user.Tenant, Account: user.ID}, 1)
	if err != nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byID[q.QueryId] = &recentQuery{q, user}
	time.AfterFunc(inlineQueryTTL, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.byID, q.QueryId)
		slot.Release()
	})
}

// get returns a query, or nil.
func (s *inlineQueries) get(id string) *recentQuery {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byID[id]
}

// await is like get, but waits up to maxSignalDelay for the query to arrive.
func (s *inlineQueries) await(ctx context.Context, id string) *recentQuery {
	ctx, cancel := context.WithTimeout(ctx, maxSignalDelay)
	defer cancel()
	for {
		if q := s.get(id); q != nil || !workgroup.Sleep(ctx, signalPollInterval) {
			return q
		}
	}
}

// deliver passes an answer to its user, if they are waiting on this node.
func (s *inlineQueries) deliver(answer *pb.InlineQueryAnswered) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for user, w := range s.waiters { // An answer from another replica set can arrive before its query is in byID.
		if w.queryID == answer.QueryId {
			w.answer <- answer.Response
			delete(s.waiters, user)
		}
	}
}

// addWaiter cancels the user's previous wait and registers w.
func (s *inlineQueries) addWaiter(user entity.Ref, w *inlineWaiter) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if previous := s.waiters[user]; previous != nil {
		previous.cancel()
	}
	s.waiters[user] = w
}

func (s *inlineQueries) removeWaiter(user entity.Ref, w *inlineWaiter) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.waiters[user] == w {
		delete(s.waiters, user)
	}
}
