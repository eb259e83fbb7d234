package feed

import (
	"slices"
	"sync"
	"sync/atomic"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
)

// A subscription sends one gateway its part of each log entry: the results of its commands, and the events
// that can concern its users. Entries that none of its clients waits for go with the next heartbeat, so that
// a command wakes only the gateways that it concerns.
type subscription struct {
	*Server
	gateway    *gatewayPeer
	out        transport.MessageQueue
	staleCards bool // see clusterpb.Subscribe
	ended      atomic.Bool

	mu             sync.Mutex                        // guards the fields below, and orders commits and tenants in out
	index          uint64                            // the last entry that was published; zero until the first
	revision       uint64                            // of the last published entry that wrote anything
	unsent         []*pb.PeerOutcome                 // of the entries since the last commit
	sets           []byte                            // for the next commit; see Commit.sets
	sentIndex      uint64                            // of the last commit
	tenants        map[entity.Tenant]*tenancy.Tenant // as last sent
	tenantsVersion uint64
}

// replay publishes the entries from the Raft log that this node published before the subscription was live.
func (s *subscription) replay() error {
	s.mu.Lock()
	after := s.index
	s.mu.Unlock()
	if after == 0 {
		return nil
	}
	return s.Entries.Range(after, s.Router.Seen.Load(), func(from raft.Entry) error {
		e, err := replica.DecodeEntry(from.Data, s.Registry, s.gateway.id)
		if err == nil {
			s.publish(from.Index, e)
		}
		return err
	})
}

// goLive makes the subscription receive each new entry. It must run on the publisher goroutine.
func (s *subscription) goLive() error {
	if err := s.replay(); err != nil {
		return err
	}
	if s.PublishedMembership().Shards.First != s.gateway.set || s.Ownership().Set != s.gateway.set {
		return transport.ErrWrongSet
	}
	s.mu.Lock()
	s.index = s.Router.Seen.Load()
	s.revision = s.Local.PublishedRevision()
	s.sets = s.PublishedMembership().SetsOnly()
	s.sendCommit()
	s.mu.Unlock()
	s.feeds.add(s)
	return nil
}

// end stops the subscription. It sends no commit after end returns.
func (s *subscription) end() {
	s.mu.Lock()
	s.ended.Store(true)
	s.mu.Unlock()
	s.feeds.remove(s)
}

// publish sends the gateway's part of an entry. Entries must arrive in order, without gaps.
func (s *subscription) publish(index uint64, e *replica.Entry) {
	if s.Ownership().Set != s.gateway.set { // This node has moved to a new set, which closes the stream.
		return
	}
	var outcomes []*pb.PeerOutcome
	urgent := e.Results.Revision == 0 && e.Outcomes == nil // Gateways resend their commands after a new leader's empty entry.
	for i, encoded := range e.Outcomes {
		events := s.filter(e.Results.Calls[i].Events)
		if own := encoded.Router == s.gateway.id; own || events != nil {
			outcomes = append(outcomes, gatewayOutcome(encoded, own, events))
			urgent = urgent || own || slices.ContainsFunc(events, s.isUrgent)
		}
	}
	s.refreshTenants()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.index = index
	s.revision = max(s.revision, e.Results.Revision)
	s.unsent = append(s.unsent, outcomes...)
	if e.Membership != nil {
		s.sets = e.Membership.SetsOnly()
	}
	if urgent || s.sets != nil {
		s.sendCommit()
	}
}

// isUrgent reports whether a filtered event can have recipients, or concerns the HTTP API of another set's node.
func (s *subscription) isUrgent(e *entity.Event) bool {
	return e.Audience.Users != nil || e.Audience.Subscribers ||
		s.gateway.isNode && (s.Sessions.ReachesBeyondAudience(e) || s.Sessions.ConcernsAllNodes(e))
}

// queueProgress queues the unsent entries for the next heartbeat.
func (s *subscription) queueProgress() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.index != s.sentIndex && !s.ended.Load() {
		s.out.PutLazily(s.takeCommit())
	}
}

// sendCommit sends the unsent entries. The caller must hold s.mu.
func (s *subscription) sendCommit() {
	if commit := s.takeCommit(); !s.ended.Load() {
		s.out.Put(commit)
	}
}

// takeCommit returns a commit for the current index, with the unsent outcomes. The caller must hold s.mu.
func (s *subscription) takeCommit() *clusterpb.Message {
	commit := &clusterpb.Commit{Index: s.index, Revision: s.revision, Outcomes: s.unsent, Sets: s.sets}
	s.sentIndex = s.index
	s.unsent = nil
	s.sets = nil
	return &clusterpb.Message{Kind: &clusterpb.Message_Commit{Commit: commit}}
}

// gatewayOutcome returns an outcome with the given events. It includes the result if the call is the gateway's own.
func gatewayOutcome(from *pb.PeerOutcome, own bool, events []*entity.Event) *pb.PeerOutcome {
	out := &pb.PeerOutcome{}
	if own {
		out = &pb.PeerOutcome{Router: from.Router, Number: from.Number, Reply: from.Reply, Error: from.Error, Cost: from.Cost, Awaited: from.Awaited}
	}
	for _, e := range events {
		text, err := e.Marshal()
		if err != nil { // Sessions see the gap, and read the event from its log.
			continue
		}
		out.Events = append(out.Events, text)
		out.Audiences = append(out.Audiences, 0)
	}
	return out
}

// filter returns copies of the events that can concern the gateway, with only its users as their audience.
func (s *subscription) filter(events []*entity.Event) (kept []*entity.Event) {
	for _, e := range events {
		var audience entity.Audience
		if e.Audience != nil {
			audience = entity.Audience{Users: s.gateway.Online(e.Ref.Tenant, e.Audience.Users), Subscribers: e.Audience.Subscribers}
		}
		if audience.Users != nil || s.needsWithoutUsers(e) {
			narrowed := *e
			narrowed.Audience = new(audience)
			kept = append(kept, &narrowed)
		}
	}
	return kept
}

// needsWithoutUsers reports whether the gateway needs an event that names none of its users.
func (s *subscription) needsWithoutUsers(e *entity.Event) bool {
	return e.Audience != nil && s.Sessions.ReachesBeyondAudience(e) ||
		!s.staleCards && s.Sessions.AffectsCard(e) ||
		s.gateway.isNode && s.Sessions.ConcernsAllNodes(e)
}

func (s *subscription) signal(signals []*entity.Event) {
	kept := s.filter(signals)
	if kept == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.unsent != nil { // An unsent event, such as a block, can change who receives the signals.
		s.sendCommit()
	}
	s.out.Put(clusterpb.SignalsMessage(0, kept))
}

// refreshTenants sends the tenants that have changed since its last call.
func (s *subscription) refreshTenants() {
	s.mu.Lock()
	defer s.mu.Unlock()
	version := s.Served.Version()
	if version == s.tenantsVersion || s.ended.Load() || s.gateway.isNode {
		return
	}
	update := &clusterpb.Tenants{}
	sent := map[entity.Tenant]*tenancy.Tenant{}
	for _, t := range s.Served.All() {
		if s.tenants[t.Number] != t {
			settings, err := s.ExportTenant(t)
			if err != nil {
				s.Log.Error("gateways cannot serve a tenant", "tenant", t.Name, "error", err)
				continue
			}
			update.Changed = append(update.Changed, settings)
		}
		update.Numbers = append(update.Numbers, uint32(t.Number))
		sent[t.Number] = t
	}
	s.tenants = sent
	s.tenantsVersion = version
	s.out.Put(&clusterpb.Message{Kind: &clusterpb.Message_Tenants{Tenants: update}})
}
