package feed

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
)

// progressDelay is how long a gateway may wait for entries that none of its clients is waiting for. Without
// it, each login would wake every gateway.
const progressDelay = 50 * time.Millisecond

// A subscription sends one gateway its part of each log entry: the results of its commands, and the events
// that can concern its users.
type subscription struct {
	*Server
	gateway *gatewayPeer
	out     transport.MessageQueue
	ended   atomic.Bool

	mu             sync.Mutex                        // guards the fields below, and orders commits and tenants in out
	index          uint64                            // the last entry that was published; zero until the first
	revision       uint64                            // of the last published entry that wrote anything
	unsent         []*pb.PeerOutcome                 // of the entries since the last commit
	sets           []byte                            // for the next commit; see Commit.sets
	progress       *time.Timer                       // calls sendProgress; nil if the last commit has the current index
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
	urgent := false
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
	switch {
	case urgent, s.sets != nil:
		s.sendCommit()
	case s.gateway.isNode && s.unsent == nil: // The next heartbeat carries the progress.
	case s.progress == nil:
		s.progress = time.AfterFunc(progressDelay, s.sendProgress)
	}
}

// isUrgent reports whether a filtered event has recipients, or ends a device's access to a node's HTTP API.
func (s *subscription) isUrgent(e *entity.Event) bool {
	return e.Audience.Users != nil || e.Audience.Subscribers || s.gateway.isNode && s.Sessions.SignedOutDevices(e) != nil
}

func (s *subscription) sendProgress() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sendCommit()
}

// sendCommit queues a commit for the current index, with the unsent outcomes. The caller must hold s.mu.
func (s *subscription) sendCommit() {
	commit := &clusterpb.Commit{Index: s.index, Revision: s.revision, Outcomes: s.unsent, Sets: s.sets}
	s.unsent = nil
	s.sets = nil
	if s.progress != nil {
		s.progress.Stop()
		s.progress = nil
	}
	if !s.ended.Load() {
		s.out.Put(&clusterpb.Message{Kind: &clusterpb.Message_Commit{Commit: commit}})
	}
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
		if audience.Users != nil || e.Audience != nil && s.Sessions.ReachesBeyondAudience(e) || s.gateway.isNode && s.Sessions.ConcernsAllNodes(e) {
			narrowed := *e
			narrowed.Audience = new(audience)
			kept = append(kept, &narrowed)
		}
	}
	return kept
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
