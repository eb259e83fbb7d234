package feed

import (
	"slices"
	"testing"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// cardSessions treats every event as one that affects only a card.
type cardSessions struct{ gossip.NodeSessions }

func (cardSessions) AffectsCard(*entity.Event) bool           { return true }
func (cardSessions) ReachesBeyondAudience(*entity.Event) bool { return false }

func TestSubscription_GetsCardChangesAsListOrAsEvents(t *testing.T) {
	ann := entity.User(1, "ann")
	added := []*entity.Event{{Ref: ann, Seq: 1, Body: &pb.DeviceAdded{}, Audience: &entity.Audience{Users: []uint64{ann.ID}}}}
	g := &Server{Sessions: cardSessions{}}
	s := &subscription{Server: g, gateway: &gatewayPeer{}, out: transport.NewMessageQueue(1)}
	if len(s.filter(added)) != 1 {
		t.Error("a subscription without the list misses the event")
	}
	s.staleCards = true
	if len(s.filter(added)) != 0 {
		t.Error("a subscription with the list also gets the event")
	}
	g.feeds.add(s)
	g.markStale(ann)
	g.markStale(ann)
	if got := slices.Collect(g.stale.take().GetStaleCards().All()); !slices.Equal(got, []entity.Ref{ann}) {
		t.Errorf("the list has %v, want ann", got)
	}
	if next := g.stale.take(); next != nil {
		t.Errorf("the next list is %v", next)
	}
}
